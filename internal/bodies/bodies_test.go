package bodies

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

func TestReadChargesWhatHasArrived(t *testing.T) {
	const limit, own = 1 << 20, connlimit.OwnBytes
	for name, tc := range map[string]struct {
		sent               int
		announced, charged int64
		err                string
	}{
		"empty":                    {0, 0, 0, ""},
		"small":                    {own, own, 0, ""},
		"small and chunked":        {70, -1, 0, ""},
		"large":                    {own + 5, own + 5, 5, ""},
		"only announced":           {1, limit, 0, ""},
		"at the limit":             {limit, -1, limit - own, ""},
		"over the limit":           {limit + 1, -1, limit - own, "http: request body too large"},
		"announced over the limit": {1, limit + 1, 0, "http: request body too large"},
	} {
		text := strings.Repeat("x", tc.sent)
		m := &connlimit.Meter{Pool: share.New(share.Options{Size: 2 * limit})}
		body, err := Read(t.Context(), &http.Request{Body: io.NopCloser(strings.NewReader(text)), ContentLength: tc.announced}, limit, m)
		if fmt.Sprint(err) != cmp.Or(tc.err, "<nil>") || err == nil && string(body) != text || m.Pool.Held(m.Holder) != tc.charged {
			t.Errorf("%s: read %d bytes, charged %d, error %v", name, len(body), m.Pool.Held(m.Holder), err)
		}
		if m.Release(); m.Add(limit) != nil || m.Pool.Held(m.Holder) != 0 {
			t.Errorf("%s: a released meter holds %d bytes", name, m.Pool.Held(m.Holder))
		}
	}
}

// countByDecoding is JSONValues for a valid text, by means of encoding/json.
func countByDecoding(d *json.Decoder, depth int) (n int) {
	open, _ := d.Token()
	if _, ok := open.(json.Delim); !ok {
		return 0
	}
	for d.More() {
		if open == json.Delim('{') {
			_, _ = d.Token()
		}
		if inner := countByDecoding(d, depth-1); depth > 0 {
			n += 1 + inner
		}
	}
	_, _ = d.Token()
	return n
}

func FuzzJSONValues(f *testing.F) {
	for _, text := range []string{`1`, `[ ]`, `[{},[],{"":0}]`, `{"a,[":"\",\\", "b":[1, 2,[3]]}`, `["\`, `]],`} {
		f.Add([]byte(text), uint8(1))
		f.Add([]byte(text), uint8(9))
	}
	f.Fuzz(func(t *testing.T, text []byte, depth uint8) {
		got := JSONValues(text, int(depth))
		if !json.Valid(text) {
			return
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		if want := countByDecoding(d, int(depth)); got != want {
			t.Errorf("%s has %d values up to depth %d, want %d", text, got, depth, want)
		}
	})
}
