package client

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// release answers as the admin API of a release does, and notes the requests.
type release struct {
	level    string // that it announces
	status   int    // of its answer to versionPath
	requests []string
}

func (n *release) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if n.level != "" {
		w.Header().Set(HeaderLevel, n.level)
	}

	// The path is written out, because released nodes have it.
	if r.Method != http.MethodGet || r.URL.Path != "/api/v1/problems/version/dismissal" {
		n.requests = append(n.requests, r.Method)
		return
	}
	n.requests = append(n.requests, "check")
	w.WriteHeader(cmp.Or(n.status, http.StatusMethodNotAllowed))
	_, _ = io.WriteString(w, `{"error":{"code":"Refused","message":"no"}}`) // the client's error shows a failure
}

func TestTheVersionIsCheckedOnceAndBeforeAnyChange(t *testing.T) {
	for name, c := range map[string]struct {
		node     release
		readOnly bool
		query    url.Values
		methods  string
		want     string
		tooOld   bool
	}{
		"a read of this release":  {node: release{level: "8"}, methods: "GET PUT", want: "GET PUT"},
		"a query of this release": {node: release{level: "8"}, readOnly: true, methods: "POST", want: "POST"},
		"changes of this release": {node: release{level: "8"}, methods: "PUT PUT", want: "check PUT PUT"},
		"a later release":         {node: release{level: "12"}, methods: "GET", want: "GET"},
		"a read of 0.7":           {methods: "GET GET PUT", want: "GET check GET PUT"},
		"changes of 0.7":          {methods: "PUT PUT", want: "check PUT PUT"},
		"a read of 0.6":           {node: release{status: http.StatusNotFound}, methods: "GET", want: "GET check", tooOld: true},
		"a change of 0.6":         {node: release{status: http.StatusNotFound}, methods: "PUT", want: "check", tooOld: true},
		"a dry run of 0.6": {
			node: release{status: http.StatusNotFound}, readOnly: true, query: url.Values{"dryRun": {"true"}},
			methods: "PUT", want: "check", tooOld: true,
		},
		"a level that is too low":     {node: release{level: "6"}, methods: "PUT", want: "check", tooOld: true},
		"a node that does not answer": {node: release{status: http.StatusServiceUnavailable}, methods: "PUT", want: "check"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(&c.node)
			defer server.Close()
			client, err := New(Options{URL: server.URL, CheckVersion: true, ReadOnly: c.readOnly})
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()

			for method := range strings.FieldsSeq(c.methods) {
				err = client.Call(t.Context(), method, "/devices/d", c.query, nil, nil, nil)
			}

			fails := c.tooOld || c.node.status != 0
			if (err != nil) != fails || errors.Is(err, ErrTooOld) != c.tooOld {
				t.Errorf("the error is %v", err)
			}
			if got := strings.Join(c.node.requests, " "); got != c.want {
				t.Errorf("the node got the requests %q, want %q", got, c.want)
			}
		})
	}
}
