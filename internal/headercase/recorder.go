package headercase

import (
	"bytes"
	"net/http"
	"strings"
	"sync"
)

const (
	// maxName bounds one recorded name, and maxNames all recorded names of a request, in bytes.
	// Names beyond these limits keep their canonical spelling.
	maxName  = 1 << 10
	maxNames = 16 << 10
)

// Recorder records the header names of one connection that begin with a prefix.
//
// The recorder does not parse HTTP. It relies on Reset to learn where a request begins, and stops
// at the first empty line. If it misses a request, as it can when a client pipelines requests, the
// names keep their canonical spelling. It never adds, removes or changes a header value.
//
// The methods may be called concurrently, because net/http reads from a connection while a
// handler runs.
type Recorder struct {
	// Prefix is the beginning of the names to record, in lower case.
	Prefix string

	mu    sync.Mutex // guards the following
	ended bool       // the headers of the current request have ended
	line  []byte     // the beginning of the current line, until its end arrives
	lines int        // the number of complete lines
	names []string   // without the prefix
	size  int        // of the names, with the prefix
}

// Reset prepares the recorder for the next request on the connection.
func (r *Recorder) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended, r.line, r.lines, r.names, r.size = false, nil, 0, nil, 0
}

// Observe takes the next bytes that the server has read from the connection.
func (r *Recorder) Observe(b []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(b) > 0 && !r.ended {
		line, rest, complete := bytes.Cut(b, []byte("\n"))
		line = line[:min(len(line), maxName-len(r.line))]
		if !complete || len(r.line) > 0 {
			r.line = append(r.line, line...)
			line = r.line
		}
		if complete {
			r.record(line)
			r.line = nil
		}
		b = rest
	}
}

func (r *Recorder) record(line []byte) {
	if len(bytes.TrimSuffix(line, []byte("\r"))) == 0 {
		r.ended = r.lines > 0 // Empty lines may precede a request.
		return
	}
	r.lines++
	name, _, ok := bytes.Cut(line, []byte(":"))
	if n := len(r.Prefix); ok && len(name) > n && bytes.EqualFold(name[:n], []byte(r.Prefix)) && r.size+len(name) <= maxNames {
		r.names, r.size = append(r.names, string(name[n:])), r.size+len(name)
	}
}

// Restore renames each recorded header in h to Prefix followed by the rest of the name as the
// client spelled it. Such keys are not canonical, so h.Get does not find them. Use [Cut] on the
// keys of h instead.
func (r *Recorder) Restore(h http.Header) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range r.names {
		canonical := http.CanonicalHeaderKey(r.Prefix + name)
		if values, ok := h[canonical]; ok {
			delete(h, canonical)
			h[r.Prefix+name] = values
		}
	}
}

// Cut returns what follows a lower-case prefix in a header key, and whether the key has that
// prefix. The result has the client's spelling if a Recorder restored the key, and is in lower case
// otherwise.
func Cut(key, prefix string) (name string, ok bool) {
	if name, ok := strings.CutPrefix(key, prefix); ok {
		return name, true
	}
	return strings.CutPrefix(strings.ToLower(key), prefix)
}
