package cli_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// The console and the hints put flags first, then "--", then the ids.
func TestCommandsTakeIDsAfterTwoHyphens(t *testing.T) {
	const id = "--admin=x"
	for _, c := range []struct{ words, operands, path string }{
		{"device show", "", "/devices/"},
		{"device create", "", "/devices/"},
		{"device delete --module m", "", "/devices/"},
		{"twin get", "", "/twins/"},
		{"twin log", "", "/twins/"},
		{"twin patch --if-match e", `{"tags":{}}`, "/twins/"},
		{"method invoke --payload 1", "-m", "/twins/"},
		{"command send --body --json", "", "/devices/"},
		{"command purge", "", "/devices/"},
		{"job show", "", "/jobs/"},
		{"configuration show", "", "/configurations/"},
		{"pipeline delete", "", "/pipelines/"},
		{"tail --last 1", "", "/topics/"},
	} {
		f := cmdtest.NewFakeAdmin(t)
		cmdtest.Shell{Env: map[string]string{"GEMELLO_DATA": f.Data}}.Run(t, strings.Fields(c.words+" -- "+id+" "+c.operands)...)
		f.Mu.Lock()
		requests := strings.Join(f.Calls, "\n")
		f.Mu.Unlock()
		if !strings.Contains(requests, c.path+id) {
			t.Errorf("%s: the node got %q, want a request for %s", c.words, requests, c.path+id)
		}
	}
}
