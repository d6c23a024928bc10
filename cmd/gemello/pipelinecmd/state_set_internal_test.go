package pipelinecmd

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func TestMistakesInAStateFileAreNamed(t *testing.T) {
	const line = `{"key":"17","state":{}}`
	for text, want := range map[string]string{
		line + `{"key":17,"state":{}}` + line: "entries 1 and 3",
		"[" + line + "]":                      "a JSON array instead of an object",
	} {
		a := &cli.App{Stdin: strings.NewReader(text)}
		if _, err := readStateFile(a, "-"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestATextKeyDoesNotLookLikeANumber(t *testing.T) {
	for key, want := range map[string]string{`"17"`: `"17"`, `17`: `17`, `"press-1"`: `press-1`} {
		if got := actorKeyText([]byte(key)); got != want {
			t.Errorf("the key %s is shown as %s, want %s", key, got, want)
		}
	}
}
