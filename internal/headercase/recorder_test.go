package headercase

import (
	"bufio"
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
)

const prefix = "x-ms-meta-"

// observe passes a request to the recorder in pieces of the given size.
func observe(r *Recorder, request []byte, size int) {
	r.Reset()
	for piece := range slices.Chunk(request, size) {
		r.Observe(piece)
	}
}

func TestNamesKeepTheirSpellingInAnyPieces(t *testing.T) {
	request := "PUT /a HTTP/1.1\r\nHost: h\r\nCookie: " + strings.Repeat("c", 2*maxName) + "\r\nx-ms-meta-OWNINGHOST: a:b\r\nX-MS-META-siteId: 7\r\n\r\n" +
		"x-ms-meta-SITEID: in the body\r\n"
	r := &Recorder{Prefix: prefix}
	observe(r, []byte("GET / HTTP/1.1\r\nx-ms-meta-OwningHost: earlier\r\n\r\n"), 100)
	for _, size := range []int{1, 2, 7, len(request)} {
		observe(r, []byte(request), size)
		h := http.Header{"X-Ms-Meta-Owninghost": {"a:b"}, "X-Ms-Meta-Siteid": {"7"}, "X-Ms-Meta-Missed": {"m"}, "Cookie": {"c"}}
		r.Restore(h)
		got := map[string]string{}
		for key, values := range h {
			if name, ok := Cut(key, prefix); ok {
				got[name] = values[0]
			}
		}
		if !maps.Equal(got, map[string]string{"OWNINGHOST": "a:b", "siteId": "7", "missed": "m"}) || h.Get("Cookie") != "c" {
			t.Errorf("with pieces of %d bytes, the header is %v", size, h)
		}
	}
}

// FuzzRecorder checks that restoring changes only the case of names, in bounded memory.
func FuzzRecorder(f *testing.F) {
	f.Add([]byte("PUT / HTTP/1.1\r\nx-ms-meta-A: 1\r\nx-ms-meta-a: 2\r\n x-ms-meta-B: 3\r\n\r\n"), uint8(3))
	f.Add([]byte("PUT / HTTP/1.1\n"+strings.Repeat("x-ms-meta-A: 1\n", 2000)+"\n"), uint8(200))
	f.Fuzz(func(t *testing.T, request []byte, size uint8) {
		r := &Recorder{Prefix: prefix}
		if observe(r, request, int(size)+1); len(r.line) > maxName || r.size > maxNames {
			t.Fatalf("the recorder holds a line of %d bytes and %d bytes of names", len(r.line), r.size)
		}
		parsed, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(request)))
		if err != nil {
			return
		}
		restored, folded := parsed.Header.Clone(), http.Header{}
		r.Restore(restored)
		for key, values := range restored {
			folded[http.CanonicalHeaderKey(key)] = values
		}
		if len(restored) != len(parsed.Header) || !maps.EqualFunc(folded, parsed.Header, slices.Equal) {
			t.Fatalf("%v became %v", parsed.Header, restored)
		}
	})
}
