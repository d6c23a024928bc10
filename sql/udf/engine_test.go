package udf

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// generous is a time limit that a correct function does not reach on a busy machine.
const generous = time.Minute

var noon = windows.TickOf(time.Date(2026, 3, 4, 12, 30, 45, 678e6, time.UTC))

func newEngine(t testing.TB) *Engine {
	e := NewEngine()
	t.Cleanup(e.Close)
	return e
}

func callOf(code string, args ...windows.Value) *sql.UserCall {
	return &sql.UserCall{Function: &sql.UserFunction{Name: "f", Code: code, Hash: code}, Args: args, Clock: noon, Seed: 0x9e3779b97f4a7c15}
}

func returning(expression string) string { return "function main(x) { return " + expression + "; }" }

// show writes a value so that its type is visible.
func show(v windows.Value) string {
	var parts []string
	switch v.Kind() {
	case windows.Bigint:
		return fmt.Sprint(v.Bigint())
	case windows.Float:
		return fmt.Sprint(v.Float(), "f")
	case windows.String:
		return "'" + v.Str() + "'"
	case windows.Datetime:
		return v.Datetime().Time().Format(time.RFC3339Nano)
	case windows.Bit:
		return fmt.Sprint(v.Bit())
	case windows.Record:
		for _, f := range v.Record().Fields {
			parts = append(parts, f.Name+":"+show(f.Value))
		}
		return "{" + strings.Join(parts, " ") + "}"
	case windows.Array:
		for _, element := range v.Array() {
			parts = append(parts, show(element))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	return "NULL"
}

// outcome returns the result of a call, or its error.
func outcome(e *Engine, c *sql.UserCall) string {
	v, _, err := e.Run(c, generous)
	if err != nil {
		return "error: " + err.Error()
	}
	return show(v)
}

// expect checks the outcomes of expressions. An expected error is a prefix.
func expect(t *testing.T, wrap func(string) string, table [][2]string) {
	t.Helper()
	e := newEngine(t)
	for _, row := range table {
		if got := outcome(e, callOf(wrap(row[0]))); got != row[1] && !(strings.HasPrefix(row[1], "error") && strings.HasPrefix(got, row[1])) {
			t.Errorf("%s\n got %s\nwant %s", row[0], got, row[1])
		}
	}
}

func TestArgumentsArriveWithTheirTypes(t *testing.T) {
	record := windows.RecordOf(&windows.Object{Fields: []windows.Field{
		{Name: "größe", Value: windows.BigintOf(1 << 40)},
		{Name: "__proto__", Value: windows.FloatOf(-2.5)},
		{Name: "list", Value: windows.ArrayOf([]windows.Value{{}, windows.BitOf(true), windows.StringOf("a\x00😀"), windows.DatetimeOf(noon + 9)})},
	}})
	want := "{größe:1099511627776 __proto__:-2.5f list:[NULL true 'a\x00😀' 2026-03-04T12:30:45.678Z]}"
	e := newEngine(t)
	if got := outcome(e, callOf(returning("x"), record)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := outcome(e, callOf(returning("[x.größe > 0, x.list[3] instanceof Date, x.list[2].length, arguments.length]"), record)); got != "[true true 4 1]" {
		t.Error(got)
	}
}

func TestResultsBecomeSQLValues(t *testing.T) {
	expect(t, returning, [][2]string{
		{"[1.5 * 2, 0.5, -0, 2 ** 63, -(2 ** 63), 2n ** 62n, 7n]", "[3 0.5f 0 9.223372036854776e+18f -9223372036854775808 4611686018427387904 7]"},
		{"[undefined, NaN, 1 / 0, new Date(NaN), new Date(1e15), , {}]", "[NULL NULL NULL NULL NULL NULL {}]"},
		{"new Uint8Array([1, 255])", "[1 255]"},
		{"{ get a() { return 1; }, 7: 'x' }", "{7:'x' a:1}"},
		{`'\ud83d!'`, "'\ufffd!'"},
		{"2n ** 63n", "error: the result has a BigInt"},
		{"main", "error: the result has a value of the type Function"},
		{"new Error('x')", "error: the result has a value of the type Error"},
		{"[new Map()]", "error: the result has a value of the type Map"},
		{"Symbol()", "error: the result has a value of the type Symbol"},
		{"(x = {}, x.x = x)", "error: the result contains itself"},
		{"new Array(1e9)", "error: the result is larger"},
		{"Array(100).fill('x'.repeat(100000))", "error: the result is larger"},
	})
}

func TestEntryPointsAndErrors(t *testing.T) {
	expect(t, func(code string) string { return code }, [][2]string{
		{"function helper() { return 1; } function main() { return 2; }", "2"},
		{"function helper() { return 1; } function F() { return 2; }", "2"},
		{"function first() { return second() + 1; } function second() { return 1; }", "2"},
		{"// A comment\nfunction (x) { return 2; };\n", "2"},
		{"const main = () => 2;", "2"},
		{"const f = () => 2;", "2"},
		{"x => 2", "2"},
		{"function main() { console.log('x'); implicit = 2; return implicit; }", "2"},
		{"var x = 1;", "error: the code defines no function"},
		{"function main() {\n  return 1 +;\n}", "error: SyntaxError: unexpected token in expression: ';', at f.js:2:13"},
		{"function main(x) {\n  return x.y;\n}", "error: TypeError: cannot read property 'y' of undefined, at main (f.js:2:11)"},
		{"function main() { throw 'no'; }", "error: the function threw no"},
		{"function main() { throw Object.create(null); }", "error: the function threw a value that has no text"},
		{returning("[typeof require, typeof fetch, typeof std, typeof os, typeof setTimeout, typeof performance, typeof gemelloClock].every(t => t === 'undefined')"), "true"},
	})
}

func TestTimeIsUTC(t *testing.T) {
	// The C library reads the zone when the process starts.
	if os.Getenv("TZ") != "IST-5:30" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestTimeIsUTC$")
		cmd.Env = append(os.Environ(), "TZ=IST-5:30")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	expect(t, returning, [][2]string{
		{"[new Date(), new Date(Date.now()), new (new Date().constructor)()]", "[2026-03-04T12:30:45.678Z 2026-03-04T12:30:45.678Z 2026-03-04T12:30:45.678Z]"},
		{"Date()", "'Wed Mar 04 2026 12:30:45 GMT+0000 (Coordinated Universal Time)'"},
		{"(x = new Date(), [x.getHours(), x.getMinutes(), x.getTimezoneOffset(), x.getYear(), x.toLocaleString()])", "[12 30 0 126 '3/4/2026, 12:30:45 PM']"},
		{"(x = new Date(), x.setHours(0, 0, 0, 0), x)", "2026-03-04T00:00:00Z"},
		{"[new Date(2020, 1, 2, 3), new Date(new Date(5)), new Date(null)]", "[2020-02-02T03:00:00Z 1970-01-01T00:00:00.005Z 1970-01-01T00:00:00Z]"},
		{"['2020-01-02', '2020', '2020-01-02T03:04:05.1234567', '2020-01-02T03:04+01:00', '2020-01-02T03:04:05Z'].map(s => new Date(s))",
			"[2020-01-02T00:00:00Z 2020-01-01T00:00:00Z 2020-01-02T03:04:05.123Z 2020-01-02T02:04:00Z 2020-01-02T03:04:05Z]"},
		{"['2020-01-02 03:04:05', '1/2/2020 3:04 PM', 'Thu, 02 Jan 2020 03:04:05 +0100', 'Jan 2 2020 03:04 EST', String(new Date(0)), 'soon', ''].map(s => new Date(Date.parse(s)))",
			"[2020-01-02T03:04:05Z 2020-01-02T15:04:00Z 2020-01-02T02:04:05Z 2020-01-02T08:04:00Z 1970-01-01T00:00:00Z NULL NULL]"},
		{"new (class extends Date { twice() { return 2 * this; } })(21).twice()", "42"},
	})
}

func TestNoStateSurvivesACall(t *testing.T) {
	e := newEngine(t)
	c := callOf(`var n = 0; const seen = new Map(); const next = (() => { let i = 0; return () => ++i; })();
		function main() {
			seen.set(seen.size, 1); Math.calls = (Math.calls || 0) + 1; Object.prototype.calls2 = (({}).calls2 || 0) + 1;
			main.calls3 = (main.calls3 || 0) + 1;
			return [++n, seen.size, next(), Math.calls, [].calls2, main.calls3];
		}`)
	for range 3 {
		if got := outcome(e, c); got != "[1 1 1 1 1 1]" {
			t.Fatal(got)
		}
		if got := outcome(e, callOf(returning("[typeof n, typeof Math.calls]"))); got != "['undefined' 'undefined']" {
			t.Fatal(got)
		}
	}
}

func TestClockAndRandomNumbersDependOnTheCallAlone(t *testing.T) {
	for _, code := range []string{returning("Math.random() + ' ' + Date.now()"), "var r = Math.random();" + returning("r"), "var d = new Date();" + returning("d")} {
		used, first, second := newEngine(t), callOf(code), callOf(code)
		second.Seed, second.Clock = 0x1234567812345678, noon+windows.Second
		a, b := outcome(used, first), outcome(used, second)
		if fresh := outcome(newEngine(t), second); a == b || b != fresh || a != outcome(used, first) {
			t.Errorf("%s gives %s, then %s, and on a new engine %s", code, a, b, fresh)
		}
	}
}

func TestRunawaysAreStopped(t *testing.T) {
	e := newEngine(t)
	for _, c := range []struct {
		body string
		want error
	}{
		{"for (;;) try { for (;;); } catch (e) {} finally { continue; }", errTime},
		{"/(a+)+$/.test('a'.repeat(60) + 'b')", errTime},
		{"Array.prototype.lastIndexOf.call({ length: 2 ** 50 }, 1)", errTime},
		{"'a'.repeat(6e5).indexOf('a'.repeat(3e5) + 'b')", errTime},
		{"return { get x() { for (;;); } }", errTime},
		{"throw { toString() { for (;;); } }", errTime},
		{"return main() + 1", errRecursion},
		{"[1].forEach(main)", errRecursion},
		{"for (var a = []; ; ) try { a.push(new ArrayBuffer(1 << 20)); } catch (e) {}", errMemory},
		{"new ArrayBuffer(2e9)", errMemory},
		{"for (var s = 'x'; ; ) s += s", errMemory},
	} {
		limit := generous
		if errors.Is(c.want, errTime) {
			limit = 30 * time.Millisecond
		}
		if _, _, err := e.Run(callOf("function main() { "+c.body+" }"), limit); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.body, err, c.want)
		}
		if got := outcome(e, callOf(returning("1"))); got != "1" {
			t.Fatalf("after %s: %s", c.body, got)
		}
	}
	if err := e.Check(callOf("for (;;);").Function, time.Millisecond); !errors.Is(err, errTime) {
		t.Errorf("a script that loops: %v", err)
	}
}

func TestLargeCallsAndGarbageStayWithinTheLimits(t *testing.T) {
	e := newEngine(t)
	var wg sync.WaitGroup
	for range 2 * largeCalls {
		wg.Go(func() {
			for _, code := range []string{
				returning("new Uint8Array(8 << 20).length >> 20"),
				"function main() { for (var i = 0; i < 500; i++) { var a = { b: new ArrayBuffer(1e5) }; a.a = a; } return 8; }",
				"function main(n = 1000) { return n ? main(n - 1) : 8; }",
			} {
				if got := outcome(e, callOf(code)); got != "8" {
					t.Errorf("%s: %s", code, got)
				}
			}
		})
	}
	wg.Wait()
}

func TestAggregatesGetTheirValuesWithTimes(t *testing.T) {
	e := newEngine(t)
	for code, want := range map[string]string{
		`function main() {
			this.init = function () { this.seen = []; };
			this.accumulate = function (value, time) { this.seen.push(value, time.getSeconds()); };
			this.deaccumulate = this.deaccumulateState = function () { throw 'called'; };
			this.computeResult = function () { return this.seen; };
		}`: "['a' 45 NULL 46]",
		"class main { n = 0; accumulate() { this.n++; } computeResult() { return this.n; } }": "2",
		returning("x"): "error: the aggregate has no method accumulate",
	} {
		c := callOf(code, windows.StringOf("a"), windows.Value{})
		c.Function.Aggregate, c.Times = true, []windows.Tick{noon, noon + windows.Second}
		if got := outcome(e, c); !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
		if err := e.Check(c.Function, generous); (err != nil) != strings.HasPrefix(want, "error") {
			t.Errorf("Check of %s: %v", code, err)
		}
	}
}

func TestSnapshotsAreBounded(t *testing.T) {
	e := newEngine(t)
	for i := range 12 {
		if got := outcome(e, callOf("var table = new ArrayBuffer(1 << 20);"+returning(fmt.Sprint(i)))); got != fmt.Sprint(i) {
			t.Fatal(got)
		}
	}
	m := e.idle.take(0)
	defer m.close()
	if m.cached > maxCached || len(m.programs) < 2 {
		t.Errorf("%d programs take %d bytes", len(m.programs), m.cached)
	}
}

func BenchmarkCall(b *testing.B) {
	for name, expression := range map[string]string{
		"hex":  "parseInt(x, 16)",
		"json": `JSON.parse('{"a":1,"b":[1,2,3],"c":"' + x + '"}')`,
		"guid": "'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, function (c) { return (Math.random() * 16 | 0).toString(16); })",
	} {
		b.Run(name, func(b *testing.B) {
			e, c := newEngine(b), callOf(returning(expression), windows.StringOf("1f3a"))
			for b.Loop() {
				if _, _, err := e.Run(c, time.Second); err != nil {
					b.Fatal(err)
				}
			}
			m := e.idle.take(0)
			defer m.close()
			b.ReportMetric(float64(m.cached), "snapshot-bytes")
		})
	}
}
