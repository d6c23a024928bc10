package historyapi

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
)

func TestPaddedJSONIsStillJSON(t *testing.T) {
	for body, want := range map[string]string{
		"{\"t\":1}\x00":       `"body":{"t":1}}`,
		"\uFEFF{\"t\":1}\r\n": `"body":{"t":1}}`,
		"1\x00":               `"body":"1\u0000","encoding":"text"}`,
		"{\"t\x00":            `"body":"{\"t\u0000","encoding":"text"}`,
	} {
		if got := string(newMessageLines(nil).appendMessage(nil, &history.Row{Body: []byte(body)})); !strings.HasSuffix(got, want+"\n") {
			t.Errorf("%q: got %s; want %s", body, got, want)
		}
	}
	var s messageSplitter
	fields := s.split(&history.Row{Key: []byte("a"), Body: []byte("{\"t\":1}\x00")})
	if name := string(fields[len(fields)-1].Name); name != "t" {
		t.Errorf("the last column is %s; want t", name)
	}
}

func TestVisibleASCII(t *testing.T) {
	for c := range 256 {
		for i := range 11 {
			text := []byte("!!!!~~~~!~!")
			if text[i] = byte(c); isVisibleASCII(text) != (c > ' ' && c < 0x80) {
				t.Errorf("%q: got %t", text, isVisibleASCII(text))
			}
		}
	}
}

func TestTimesHaveMilliseconds(t *testing.T) {
	for ms, want := range map[int64]string{0: "1970-01-01T00:00:00.000Z", 1767225600_057: "2026-01-01T00:00:00.057Z", -1: "1969-12-31T23:59:59.999Z"} {
		if got := string(pastsql.AppendTime(nil, ms)); got != want {
			t.Errorf("%d: got %s, want %s", ms, got, want)
		}
	}
}

func FuzzShowAgreesWithShowValue(f *testing.F) {
	for _, body := range []string{`{"t":1.50}`, `{"t": 1}`, `{"t":01}`, `{"t":nan}`, `{"t":1}{"t":2}`, `{"t":"\q"}`, "{\"t\":\"\xff\"}", `{"t":1,}`, `[1]`} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		got, want := newMessageLines(nil).show(body), api.ShowValue(append([]byte{}, withoutPadding(body)...))
		if string(got.JSON) != string(want.JSON) || got.Encoding != want.Encoding {
			t.Errorf("%q: got %s, want %s", body, got.JSON, want.JSON)
		}
	})
}
