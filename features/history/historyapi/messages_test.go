package historyapi

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestPaddedJSONIsStillJSON(t *testing.T) {
	for body, want := range map[string]string{
		"{\"t\":1}\x00":       `"body":{"t":1}}`,
		"\uFEFF{\"t\":1}\r\n": `"body":{"t":1}}`,
		"1\x00":               `"body":"1\u0000","encoding":"text"}`,
		"{\"t\x00":            `"body":"{\"t\u0000","encoding":"text"}`,
	} {
		if got := string(appendMessage(nil, &history.Row{Body: []byte(body)})); !strings.HasSuffix(got, want+"\n") {
			t.Errorf("%q: got %s; want %s", body, got, want)
		}
	}
	var s messageSplitter
	fields := s.split(&history.Row{Key: []byte("a"), Body: []byte("{\"t\":1}\x00")})
	if name := string(fields[len(fields)-1].Name); name != "t" {
		t.Errorf("the last column is %s; want t", name)
	}
}
