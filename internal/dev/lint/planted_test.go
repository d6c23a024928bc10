package lint

import (
	"strings"
	"testing"
	"testing/fstest"
)

// TestEachRuleCatchesAPlantedFault shows that the rules can fail, and that they
// stay silent about the nearest thing that is allowed.
func TestEachRuleCatchesAPlantedFault(t *testing.T) {
	ours := func(pkg string) string { return `import _ "` + Module + `/` + pkg + `"` }
	const pebble = "package a\nimport \"github.com/cockroachdb/pebble/v2\"\n"
	generic := func(statements int, user string) map[string]string {
		return map[string]string{
			"a/a.go": "package a\ntype Map[V any] int\ntype Set[V any] struct{ m Map[V] }\nfunc New[V any]() Map[V]\nfunc (Map[V]) Get() {" + strings.Repeat("f();", statements) + "}",
			"b/b.go": "package b\nimport \"" + Module + "/a\"\n" + user,
		}
	}
	const unclear = "package a\nvar x = a || b && c"
	inTest := func(body string) map[string]string {
		return map[string]string{"a/a_test.go": "package a\nimport \"testing\"\nfunc f() { " + body + " }"}
	}
	returning := func(text string) map[string]string {
		return map[string]string{"a/a.go": "package a\nfunc g() string { return " + text + " }"}
	}
	for _, c := range []struct {
		name  string
		rule  Rule
		files map[string]string
		want  string // part of the one finding; "" for none
	}{
		{"pure package imports a library", Imports, map[string]string{"windows/a.go": "package windows\nimport _ \"example.com/x\""}, "windows imports example.com/x"},
		{"pure package imports the standard library", Imports, map[string]string{"windows/a.go": "package windows\nimport _ \"sort\""}, ""},
		{"bottom imports anything of ours", Imports, map[string]string{"device/a.go": "package device\n" + ours("windows")}, "device imports windows"},
		{"test of the bottom imports something of ours", Imports, map[string]string{"device/a_test.go": "package device\n" + ours("windows")}, ""},
		{"forbidden package through another", Imports, map[string]string{
			"actors/partition/a.go": "package partition\n" + ours("x"), "x/a.go": "package x\n" + ours("persistence/store"), "persistence/store/a.go": "package store",
		}, "actors/partition imports x, which imports persistence/store"},
		{"protocol imports another", Imports, map[string]string{"ingest/mqtt/a.go": "package mqtt\n" + ours("ingest/amqp")}, "ingest/mqtt imports ingest/amqp"},
		{"protocol imports the session contract", Imports, map[string]string{"ingest/mqtt/a.go": "package mqtt\n" + ours("ingest")}, ""},
		{"part of a feature imports the node", Imports, map[string]string{"features/x/y/a.go": "package y\n" + ours("hub")}, "features/x/y imports hub"},
		{"something imports cmd", Imports, map[string]string{"api/a.go": "package api\n" + ours("cmd/gemello")}, "api imports cmd/gemello"},
		{"cmd imports bench", Imports, map[string]string{"cmd/gemello/a.go": "package main\n" + ours("bench/devices")}, ""},
		{"library out of its package", Imports, map[string]string{"actors/a.go": "package actors\nimport _ \"github.com/cockroachdb/pebble/v2\""}, "actors imports github.com/cockroachdb/pebble/v2"},
		{"library out of its package in a test", Imports, map[string]string{"actors/a_test.go": "package actors\nimport _ \"github.com/twmb/franz-go/pkg/kgo\""}, "actors imports github.com/twmb/franz-go/pkg/kgo"},
		{"library that every test may use", Imports, map[string]string{"actors/a_test.go": "package actors\nimport _ \"github.com/cockroachdb/pebble/v2/vfs\""}, ""},
		{"library for tests outside a test", Imports, map[string]string{"actors/a.go": "package actors\nimport _ \"github.com/twmb/franz-go/pkg/kerr\""}, "actors imports github.com/twmb/franz-go/pkg/kerr"},
		{"server imports the tests' codec", Imports, map[string]string{"ingest/mqtt/a.go": "package mqtt\n" + ours("internal/rawmqtt")}, "ingest/mqtt imports internal/rawmqtt"},
		{"library in its package", Imports, map[string]string{"persistence/store/a.go": "package store\nimport _ \"github.com/cockroachdb/pebble/v2\""}, ""},

		{"folder imports a higher folder", Layers, map[string]string{"sinks/file/a.go": "package a\n" + ours("api/rest")}, "sinks/file imports api/rest"},
		{"folder imports its own layer", Layers, map[string]string{"api/a.go": "package a\n" + ours("actors")}, "api imports actors"},
		{"internal imports another folder", Layers, map[string]string{"internal/x/a.go": "package a\n" + ours("device")}, "internal/x imports device"},
		{"folder imports a lower folder", Layers, map[string]string{"features/updates/a.go": "package a\n" + ours("hub")}, ""},
		{"hub imports a feature", Layers, map[string]string{"hub/a.go": "package a\n" + ours("features/updates")}, "hub imports features/updates"},
		{"test of hub imports a feature", Layers, map[string]string{"hub/a_test.go": "package a\n" + ours("features")}, "hub imports features"},
		{"test imports a fixture from above", Layers, map[string]string{"actors/a_test.go": "package a\n" + ours("hub/hubtest")}, ""},
		{"feature imports another feature", Layers, map[string]string{"features/updates/a.go": "package a\n" + ours("features/delivery/sinkapi")}, "features/updates imports features/delivery/sinkapi"},
		{"feature imports its own package", Layers, map[string]string{"features/updates/a.go": "package a\n" + ours("features/updates/updateapi")}, ""},
		{"folder without a layer", Layers, map[string]string{"a/a.go": "package a"}, "has no layer"},

		{"costly type in an unexported field", Generics, map[string]string{"a/a.go": pebble + "type A struct{ e []*engine }\ntype engine struct{ db *pebble.DB }"}, "a.A.e -> a.engine.db -> pebble.DB"},
		{"costly type in an unexported method", Generics, map[string]string{"a/a.go": pebble + "type A[T any] int\nfunc (*A[T]) read(r pebble.Reader) {}"}, "a.A.read() -> pebble.Reader"},
		{"costly type through another package", Generics, map[string]string{
			"persistence/pace/a.go": pebble + "type A struct{ *pebble.DB }",
			"b/a.go":                "package b\nimport \"" + Module + "/persistence/pace\"\nfunc Open() pace.A",
		}, "b.Open() -> pace.A -> pebble.DB"},
		{"costly type behind an interface", Generics, map[string]string{"a/a.go": pebble + "type A struct{ db any }\nfunc db(a A) *pebble.DB { return a.db.(*pebble.DB) }"}, ""},
		{name: "sync.Map in a field", rule: Generics, files: map[string]string{"a/a.go": "package a\nimport \"sync\"\ntype A struct{ mu sync.Mutex; m sync.Map }"}, want: "a.A.m -> sync.Map"},
		{name: "large generic type of ours", rule: Generics, files: generic(maxThinStatements+1, "type B struct{ m a.Map[int] }"), want: "b.B.m -> a.Map"},
		{name: "large generic type within a thin one", rule: Generics, files: generic(maxThinStatements+1, "type B struct{ s a.Set[int] }"), want: "b.B.s -> a.Set"},
		{name: "large generic type out of reach", rule: Generics, files: generic(maxThinStatements+1, "type b struct{ m a.Map[int] }")},
		{name: "thin generic type of ours", rule: Generics, files: generic(maxThinStatements, "type B struct{ m a.Map[int] }")},

		{"clock in a pure package", Purity, map[string]string{"windows/a.go": "package windows\nimport \"time\"\nvar _ = time.Now()"}, "time.Now"},
		{"clock under another name", Purity, map[string]string{"windows/a.go": "package windows\nimport clk \"time\"\nvar _ = clk.Now()"}, "time.Now"},
		{"duration in a pure package", Purity, map[string]string{"windows/a.go": "package windows\nimport \"time\"\nvar _ = time.Second"}, ""},
		{"field that is called time", Purity, map[string]string{"windows/a.go": "package windows\ntype c struct{ time struct{ Now int } }\nfunc f(time struct{ Now int }) int { return time.Now }"}, ""},
		{"goroutine in a pure package", Purity, map[string]string{"actors/partition/a.go": "package partition\nfunc f() { go f() }"}, "goroutine"},
		{"goroutine in a host", Purity, map[string]string{"actors/a.go": "package actors\nfunc f() { go f() }"}, ""},
		{"randomness in a pure package", Purity, map[string]string{"device/a.go": "package device\nimport _ \"math/rand/v2\""}, "math/rand/v2"},

		{"sleeping test", Tests, map[string]string{"a/a_test.go": "package a\nimport \"time\"\nfunc f() { time.Sleep(1) }"}, "a test sleeps"},
		{"skip without reason", Tests, map[string]string{"a/a_test.go": "package a\nimport \"testing\"\nfunc f(t *testing.T) { t.Skip() }"}, "without a reason"},
		{"skip with reason", Tests, map[string]string{"a/a_test.go": "package a\nimport \"testing\"\nfunc f(t *testing.T) { t.Skip(\"needs node\") }"}, ""},

		{"bare call in a header", Clarity, inTest("if t.set(); t.full {}"), "the if header hides a call"},
		{"discarded result in a header", Clarity, inTest("if _ = t.set(); t.full {}"), "hides a call"},
		{"receive in an else-if header", Clarity, inTest("if a {} else if <-c; b {}"), "hides a call or receive"},
		{"send in a header", Clarity, inTest("if c <- 1; a {}"), "hides a send"},
		{"increment in a header", Clarity, inTest("if n++; n > 1 {}"), "a change with ++"},
		{"addition in a header", Clarity, inTest("if n += 2; n > 1 {}"), "a change with +="},
		{"field changed in a header", Clarity, inTest("if t.a, err = g(); err != nil {}"), "a change of a field"},
		{"element changed in a switch header", Clarity, inTest("switch m[k] = 1; k {}"), "the switch header hides a change"},
		{"call in a type switch header", Clarity, inTest("switch g(); v.(type) {}"), "the switch header hides a call"},
		{"variables in a header", Clarity, inTest("if err := g(); err != nil {} else if _, err = h(); err != nil {}"), ""},
		{"increment in a loop header", Clarity, inTest("for t.n = 0; t.n < 2; t.n++ {}"), ""},
		{"and before or", Clarity, inTest("x = a && b || c"), "no parentheses"},
		{"and twice after or", Clarity, inTest("x = a || b && c || d && e"), "no parentheses"},
		{"and within or in parentheses", Clarity, inTest("x = (a && b) || (c && (d || e))"), ""},
		{"older file", Clarity, map[string]string{"a/a.go": unclear, olderFiles: "# comment\r\na/a.go\r\n"}, ""},
		{"new file beside an older file", Clarity, map[string]string{"a/a.go": unclear, "a/b.go": unclear, olderFiles: "a/a.go"}, "a/b.go:2"},
		{"older file that is clear now", Clarity, map[string]string{"a/a.go": "package a", olderFiles: "a/a.go"}, "no longer needs an exemption"},
		{"older file that is gone", Clarity, map[string]string{olderFiles: "\na/a.go"}, ":2: a/a.go does not exist"},

		{"short run skips", Short, inTest("if testing.Short() { t.Skip(why) }"), ""},
		{"short run skips a large case", Short, inTest("if large && (busy || testing.Short()) { r.t.Skipf(why) }"), ""},
		{"short run shrinks", Short, inTest("if testing.Short() { seeds = 2 }"), "more than skip"},
		{"short run returns", Short, inTest("if testing.Short() { return }"), "more than skip"},
		{"short run only logs", Short, inTest("if testing.Short() { t.Log(why) }"), "more than skip"},
		{"short run does more before it skips", Short, inTest("if testing.Short() { seeds = 2; t.Skip(why) }"), "more than skip"},
		{"full run skips", Short, inTest("if !testing.Short() { t.Skip(why) }"), "more than skip"},
		{"short run as an argument", Short, inTest("if run(testing.Short()) { t.Skip(why) }"), "more than skip"},
		{"short run shrinks in TestMain", Short, map[string]string{"a/a_test.go": "package a\nimport \"testing\"\nfunc TestMain() { small = testing.Short() }"}, "more than skip"},
		{"short run in a variable", Short, inTest("short := testing.Short"), "more than skip"},

		{"own listener", Sockets, map[string]string{"a/a.go": "package a\nimport \"net\"\nvar f = net.Listen"}, "bypasses the node's network"},
		{"own dialer", Sockets, map[string]string{"a/a.go": "package a\nimport \"net\"\nvar d net.Dialer"}, "bypasses the node's network"},

		{"printing package", Output, map[string]string{"a/a.go": "package a\nimport \"fmt\"\nfunc f() { fmt.Println() }"}, "fmt.Println"},
		{"global logger", Output, map[string]string{"a/a.go": "package a\nimport \"log/slog\"\nfunc f() { slog.Info(\"x\") }"}, "slog.Logger of Options"},
		{"exit outside main", Output, map[string]string{"a/a.go": "package a\nimport \"os\"\nfunc f() { os.Exit(1) }"}, "os.Exit"},
		{"exit in main", Output, map[string]string{"a/a.go": "package main\nimport \"os\"\nfunc main() { os.Exit(1) }"}, ""},

		{"command with a verb", Advice, returning(`f("run 'gemello history %s --by measured'", id)`), "joined as text"},
		{"command with a quoted verb", Advice, returning(`f("run gemello history '%s'", id)`), "joined as text"},
		{"command in a sum", Advice, returning(`"run gemello " + "sink show " + name + " now"`), "joined as text"},
		{"command in a call in a sum", Advice, returning(`"a" + f("run gemello sink show %s", name)`), "joined as text"},
		{"verb after a command", Advice, returning(`f("run gemello status to see %s; 'gemello sql' has %s, gemello device list%.0w", a, b, c)`), ""},
		{"label of a hash", Advice, returning(`f("gemello backup nonce\x00%s", name)`), ""},
		{"version", Advice, returning(`f("gemello %s, up %s", a, b)`), ""},

		{"init function", State, map[string]string{"a/a.go": "package a\nfunc init() {}"}, "init function"},
		{"package-level lock", State, map[string]string{"a/a.go": "package a\nimport \"sync\"\nvar mu sync.Mutex"}, "state mu"},
		{"package-level channel", State, map[string]string{"a/a.go": "package a\nvar c = make(chan int)"}, "state c"},
		{"sentinel error", State, map[string]string{"a/a.go": "package a\nimport \"errors\"\nvar ErrX = errors.New(\"x\")"}, ""},

		{"long file", Sizes, map[string]string{"a/a.go": "package a\n" + strings.Repeat("\n", maxLines)}, "601 lines"},
		{"long file with a reason", Sizes, map[string]string{"a/a.go": "package a\n" + longMark + "it is one table.\n" + strings.Repeat("\n", maxLines)}, ""},

		{"package without doc.go", Packages, map[string]string{"a/a.go": "// Package a is documented elsewhere.\npackage a"}, "no doc.go"},
		{"doc.go without comment", Packages, map[string]string{"a/doc.go": "package a"}, "no doc.go"},
		{"package with doc.go", Packages, map[string]string{"a/doc.go": "// Package a does a.\npackage a"}, ""},
		{"package of tests only", Packages, map[string]string{"a/a_test.go": "package a"}, ""},
		{"vague name", Packages, map[string]string{"util/doc.go": "// Package util is.\npackage util"}, "name the package"},

		{"path of a machine", Paths, map[string]string{"a.md": "see /" + "root/x"}, "a path below"},
		{"relative path", Paths, map[string]string{"a.md": "see src/" + "root/x and https://example.com/" + "home/x"}, ""},
		{"private registry", Paths, map[string]string{"package-lock.json": "\"resolved\": \"https://npm.example.com/x.tgz\""}, "names the registry"},
	} {
		t.Run(c.name, func(t *testing.T) {
			fs := fstest.MapFS{}
			for p, src := range c.files {
				fs[p] = &fstest.MapFile{Data: []byte(src)}
			}
			tree, err := Load(fs)
			if err != nil {
				t.Fatal(err)
			}
			got := c.rule(tree)
			switch {
			case c.want == "" && len(got) > 0:
				t.Errorf("findings about what is allowed: %q", got)
			case c.want != "" && (len(got) != 1 || !strings.Contains(got[0], c.want)):
				t.Errorf("findings = %q, want one with %q", got, c.want)
			}
		})
	}
}
