package surface

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/internal/nodelist"
)

var (
	update = flag.Bool("update", false, "rewrite the files in testdata")
	binary = flag.String("binary", "", "test this gemello binary instead of a new build")
)

func TestTheSurfaceIsAsRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Setenv(nodelist.DirVariable, t.TempDir())
	p := program(*binary)
	if p == "" {
		p = program(filepath.Join(t.TempDir(), "gemello"))
		if err := testbuild.Gemello(t.Context(), string(p), testbuild.Invariants); err != nil {
			t.Fatal(err)
		}
	}
	compare(t, "commands", p.commands(t))

	hub := p.start(t, "serve", "--hostnames", "127.0.0.1", "--log.partitions", "2")
	checkMetrics(t, "hub-metrics", hub)
	gateway := p.startGateway(t, hub)
	checkMetrics(t, "gateway-metrics", gateway)

	user := func(name string, flags ...string) caller {
		return caller{name, hub, p.run(t, append([]string{"user", "create", name, "--data", hub.data}, flags...)...)}
	}
	callers := []caller{
		user("limited", "--role", "viewer", "--topics", "results"),
		user("viewer", "--role", "viewer"),
		user("operator", "--role", "operator"),
		{"admin", hub, hub.token},
		{"gateway", gateway, gateway.token},
	}
	compare(t, "rights", rights(t, callers))
	compare(t, "routes", routes(t, hub, callers))
}

// commands returns a line for a command and for each command below it, with the command's flags.
func (p program) commands(t *testing.T, path ...string) []string {
	// The help leaves out most configuration keys, and the completion of a command that has
	// required flags lists only those flags.
	text := p.run(t, slices.Concat(path, []string{"--help"})...) + "\n" + p.run(t, slices.Concat([]string{"__complete"}, path, []string{"-"})...)
	found := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^(?: {6}|  -\w, )(--[\w.-]+)|^(-[\w.-]+)\t`).FindAllStringSubmatch(text, -1) {
		found[m[1]+m[2]] = true
	}
	flags := slices.Sorted(maps.Keys(found))
	lines := []string{strings.Join(slices.Concat([]string{"gemello"}, path, flags), " ")}
	// The completions of help are the subcommands, without any arguments.
	for _, m := range regexp.MustCompile(`(?m)^([\w-]+)\t`).FindAllStringSubmatch(p.run(t, slices.Concat([]string{"__complete", "help"}, path, []string{""})...), -1) {
		lines = append(lines, p.commands(t, append(slices.Clone(path), m[1])...)...)
	}
	return lines
}

// caller is a user of a node's admin API.
type caller struct {
	name  string
	node  *node
	token string
}

// rights returns a line for each operation, with the callers whose session lists the operation.
func rights(t *testing.T, callers []caller) (lines []string) {
	allowed := map[string][]string{}
	for _, c := range callers {
		var session struct{ Operations []string }
		if err := json.Unmarshal([]byte(c.node.get(t, c.token, "/api/v1/session")), &session); err != nil {
			t.Fatal(err)
		}
		for _, operation := range session.Operations {
			allowed[operation] = append(allowed[operation], c.name)
		}
	}
	for _, operation := range slices.Sorted(maps.Keys(allowed)) {
		lines = append(lines, operation+": "+strings.Join(allowed[operation], " "))
	}
	return lines
}

// routes returns a line for each route of the OpenAPI document, with the status that each caller gets.
func routes(t *testing.T, hub *node, callers []caller) (lines []string) {
	var document struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal([]byte(hub.get(t, hub.token, "/api/v1/openapi.json")), &document); err != nil {
		t.Fatal(err)
	}
	parameter := regexp.MustCompile(`\{[^}]*\}`)
	const drain = "/api/v1/node/drain" // comes last, because it changes the state of the node
	for _, path := range append(without(slices.Sorted(maps.Keys(document.Paths)), []string{drain}), drain) {
		if !strings.HasPrefix(path, "/api/") {
			continue // the status of a probe depends on the moment
		}
		for _, method := range []string{"GET", "POST", "PUT", "PATCH", "DELETE"} {
			if document.Paths[path][strings.ToLower(method)] == nil {
				continue
			}
			line := method + " " + path
			for _, c := range callers {
				line += fmt.Sprintf(" %s=%d", c.name, c.node.call(t, c.token, method, parameter.ReplaceAllString(path, "missing"), nil))
			}
			lines = append(lines, line)
		}
	}
	return lines
}

// checkMetrics waits until a node exports every recorded metric. The node may export more, because
// a metric with labels appears only with its first event.
func checkMetrics(t *testing.T, name string, n *node) {
	exported := func() (lines []string) {
		for _, m := range regexp.MustCompile(`(?m)^# TYPE (gemello_.*)$`).FindAllStringSubmatch(n.get(t, n.token, "/metrics"), -1) {
			lines = append(lines, m[1])
		}
		return lines
	}
	missing := recorded(t, name, exported())
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := n.Await(ctx, func() bool { missing = without(missing, exported()); return len(missing) == 0 }); err != nil {
		t.Errorf("%s: missing %q: %v", name, missing, err)
	}
}

func compare(t *testing.T, name string, got []string) {
	t.Helper()
	want := recorded(t, name, got)
	for _, line := range without(want, got) {
		t.Errorf("%s: missing: %s", name, line)
	}
	for _, line := range without(got, want) {
		t.Errorf("%s: not recorded (see doc.go): %s", name, line)
	}
}

// recorded returns the lines of a file in testdata. With -update, it first writes got to the file.
func recorded(t *testing.T, name string, got []string) []string {
	t.Helper()
	file := filepath.Join("testdata", name+".txt")
	if *update {
		if err := os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func without(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}
