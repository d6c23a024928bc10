package redact

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestTextRemovesEverySpelling(t *testing.T) {
	const secret = "q83vEj/RWeJC+rze8S=" // no part between its symbols has eight bytes
	for text, want := range map[string]string{
		secret:                                "***",
		`q83vEj\/RWeJC\u002Brze8S\u003d`:      "***",
		`q83vEj\\/RWeJC+rze8S=`:               "***",
		"q83vEj%2fRWeJC%2Brze8S%3D":           "***",
		"q83vEj%252FRWeJC%252Brze8S%253D":     "***",
		"q83vEj&#x2F;RWeJC&#43;rze8S&equals;": "***",
		"q83vEj/RWeJC rze8S=":                 "***",
		"cTgzdkVqL1JXZUpDK3J6ZThTPQ":          "***",
		strings.ToUpper(secret):               "***",
		secret[3:11] + "…":                    "***…",
		secret[3:10]:                          secret[3:10],
		"pin 4711, not 471":                   "pin ***, not 471",
		`a tab\t, 100% &amp; %41`:             `a tab\t, 100% &amp; %41`,
	} {
		if got := Text("<"+text+">", secret, "4711", "tab", ""); got != "<"+want+">" {
			t.Errorf("%s: got %s, want <%s>", text, got, want)
		}
	}
}

func TestErrorKeepsItsKind(t *testing.T) {
	err := Error(fmt.Errorf("bad key opensesame: %w", io.EOF), "opensesame")
	if err.Error() != "bad key ***: EOF" || !errors.Is(err, io.EOF) || Error(nil, "opensesame") != nil {
		t.Errorf("got %v", err)
	}
}

func TestSignature(t *testing.T) {
	if got := Signature("SharedAccessSignature sr=hub&sig=a%2Bb%3D&se=1"); got != "a+b=" {
		t.Errorf("got %q", got)
	}
}

func FuzzText(f *testing.F) {
	f.Add(`%2`, `\u00e9&#1;\`)
	f.Add("q83v\xffEjRW", "&")
	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "q83vEjRWeJCrze8S/NFZ4"
		got := Text(before+secret+after, secret)
		for i := 0; i+runLength <= len(secret); i++ {
			if strings.Contains(got, secret[i:i+runLength]) {
				t.Fatalf("%q contains a run of the secret", got)
			}
		}
	})
}
