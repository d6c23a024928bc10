package cmdtest

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/delivery/sinkapi"
)

// Expect runs a command whose words are separated by blanks, and checks its exit code. Each part must
// be in its output, unless the part begins with "!": then it must not.
func (n *Node) Expect(t *testing.T, code int, stdin, line string, parts ...string) string {
	t.Helper()
	got, stdout, stderr := n.Run(t, stdin, strings.Fields(line)...)
	if got != code {
		t.Errorf("%s: exit code %d, want %d\n%s%s", line, got, code, stdout, stderr)
	}
	text := strings.Join(strings.Fields(stdout+stderr), " ")
	for _, part := range parts {
		if part, absent := strings.CutPrefix(part, "!"); strings.Contains(text, part) == absent {
			t.Errorf("%s: want %q to be present: %t\n%s%s", line, part, !absent, stdout, stderr)
		}
	}
	return stdout
}

// AwaitSink waits until the status of a sink meets a condition.
func (n *Node) AwaitSink(t *testing.T, name, what string, holds func(sinkapi.Status) bool) (s sinkapi.Status) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Logf("last status: %+v", s)
		}
	}()
	Poll(t, "sink "+name+": "+what, func() bool {
		s = sinkapi.Status{}
		if err := json.Unmarshal([]byte(n.Must(t, "sink", "show", name, "--json")), &s); err != nil {
			t.Fatal(err)
		}
		return holds(s)
	})
	return s
}

// Prints runs a command, and checks its exit code and that its output has a text.
func (n *Node) Prints(t *testing.T, wantCode int, want string, args ...string) {
	t.Helper()
	if code, stdout, stderr := n.Run(t, "", args...); code != wantCode || !strings.Contains(stdout+stderr, want) {
		t.Fatalf("%v: code %d, %s%s\nwant code %d and %q", args, code, stdout, stderr, wantCode, want)
	}
}

func (n *Node) AwaitStatus(t *testing.T, pattern string) {
	t.Helper()
	Poll(t, pattern+" in the status", func() bool { return regexp.MustCompile(pattern).MatchString(n.Must(t, "status")) })
}
