package udf

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func actorCall(code string) *sql.UserCall {
	c := callOf(code)
	c.Function.Actor = true
	row := &windows.Object{Fields: []windows.Field{{Name: "deviceId", Value: windows.StringOf("d1")}, {Name: "power", Value: windows.FloatOf(12.5)}}}
	c.Actor = &sql.ActorCall{Key: windows.StringOf("d1"), Row: windows.RecordOf(row)}
	return c
}

func handling(body string) string {
	return "function onMessage(self, row) { const s = self.state; " + body + " }\nfunction onTimer(self, name) { self.emit({ name, ...self.state }); self.state = {}; }"
}

// effects returns the state, timers and rows of a call, or its error.
func effects(e *Engine, c *sql.UserCall) string {
	if _, _, err := e.Run(c, generous); err != nil {
		return "error: " + err.Error()
	}
	out := &c.Actor.Outcome
	parts := []string{string(out.State)}
	for _, timer := range out.Timers {
		parts = append(parts, fmt.Sprint(timer.Name, "=", timer.Delay.Millis()))
	}
	for _, row := range out.Rows {
		parts = append(parts, show(row))
	}
	return strings.TrimSpace(strings.Join(parts, " "))
}

func TestActorsChangeStateSetTimersAndEmit(t *testing.T) {
	e := newEngine(t)
	for _, row := range [][2]string{
		{"", ""},
		{"s.gone = undefined", ""},
		{"s.last = { EventEnqueuedUtcTime: new Date() }", `{"last":{"EventEnqueuedUtcTime":"2026-03-04T12:30:45.6780000Z"}}`},
		{"self.state = { key: self.key, now: self.now, same: self.now === Date.now(), row }", `{"key":"d1","now":1772627445678,"same":true,"row":{"deviceId":"d1","power":12.5}}`},
		{"s.a = s.b = [[], {}, null]; s.c = Object.create(null); s[7] = 1; s.u = undefined", `{"7":1,"b":[[],{},null],"a":[[],{},null],"c":{}}`},
		{"const r = { n: [1], at: new Date() }; self.emit(r); r.n[0]++; delete r.at; self.emit(r)", "{n:[1] at:2026-03-04T12:30:45.678Z} {n:[2]}"},
		{"const { setTimer } = self; setTimer('a', 5); self.clearTimer('a'); setTimer('b', -1e300); setTimer('c', 0); setTimer('d', 1.2)", "a=5 a=0 b=1 c=1 d=2"},
		{"console.log({ toJSON() { s.logged = true; } })", ""},
	} {
		if got := effects(e, actorCall(handling(row[0]))); got != row[1] {
			t.Errorf("%s\n got %s\nwant %s", row[0], got, row[1])
		}
	}
}

func TestHabitsFromOtherRuntimesGetAdvice(t *testing.T) {
	e := newEngine(t)
	for code, want := range map[string]string{
		"export " + handling(""):         "remove the word export",
		handling("structuredClone(row)"): "JSON.parse(JSON.stringify(",
		handling("setTimeout(() => {})"): "self.setTimer",
	} {
		if got := effects(e, actorCall(code)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", code, got)
		}
	}
}

func TestOnlyTheStateOutlastsACall(t *testing.T) {
	e := newEngine(t)
	for _, top := range []string{"let calls = 0;", "let calls = Date.now() * 0;"} {
		c := actorCall(top + handling("s.n = (s.n ?? 0) + 1; s.leaks = [calls++, {}.mark ?? 0, self.emit.own ?? 0]; Object.prototype.mark = self.emit.own = 1"))
		for range 3 {
			effects(e, c)
			c.Actor.State = c.Actor.Outcome.State
		}
		c.Actor.Timer = "idle"
		if got := effects(e, c); got != "{name:'idle' n:3 leaks:[0 0 0]}" {
			t.Errorf("%s: %s", top, got)
		}
	}
}

func TestStateComesBackUnchanged(t *testing.T) {
	e := newEngine(t)
	c := actorCall(handling(`const values = [0, -0, -1, 0.1 + 0.2, 1e-7, 5e-324, 2 ** 53, 2 ** 64, 1e21, -Number.MAX_VALUE,
			'', '"\\\n\0\x1f\x7f,', 'é€😀\ud7ff', '\ud83d', '\udfffx', '__proto__', 'a'.repeat(9000) + 'b'.repeat(9000)];
		if (s.list) self.emit({ changed: values.filter((v, i) => !Object.is(v, s.list[i]) || s.names[v] !== true) });
		self.state = s.list ? {} : { list: values, names: Object.fromEntries(values.map((v) => [v, true])) };`))
	if c.Actor.State = []byte(effects(e, c)); !json.Valid(c.Actor.State) {
		t.Fatalf("%.300s", c.Actor.State)
	}
	if got := effects(e, c); got != "{changed:[]}" {
		t.Error(got)
	}
}

func TestMistakesOfActorsAreExplained(t *testing.T) {
	e := newEngine(t)
	for _, row := range [][2]string{
		{"throw new Error('no')", "Error: no, at onMessage (f.js:1:"},
		{"self.state = null", "self.state is null; assign"},
		{"self.state = []", "self.state is an array"},
		{"s.n++", "self.state.n is NaN"},
		{"s.a = { 'b c': [1, 1 / 0] }", `self.state.a["b c"][1] is Infinity`},
		{"s.a = [1, , 2]", "self.state.a[1] is undefined"},
		{"s.a = []; s.a.id = 1", "self.state.a.id is a named member"},
		{"s.toJSON = () => 1", "self.state.toJSON is a function"},
		{"s.a = 1n", "self.state.a is a BigInt"},
		{"s.a = Symbol()", "self.state.a is a Symbol"},
		{"s[Symbol('a')] = 1", "has a Symbol as its name"},
		{"s.a = new Map()", "self.state.a is an instance of Map"},
		{"self.emit({ a: 'x'.repeat(1e6) })", "larger than the limit of 512 KiB"},
		{"s.a = new Date()", "self.state.a is a Date"},
		{"s.a = new (class Pump {})()", "self.state.a is an instance of Pump"},
		{"s.a = new Proxy({}, {})", "self.state.a is a proxy"},
		{"s.a = { get b() { return 1; } }", "self.state.a.b is a getter"},
		{"s.a = { b: s }", "self.state.a.b refers to an object that contains it"},
		{"for (let i = 0; i < 64; i++) s.a = [s.a ?? 1]", "self.state.a is nested more than 64"},
		{"s.a = 'x'.repeat(262137)", "has 262145 bytes as JSON, and the limit is 262144"},
		{"s.a = 'x'.repeat(999); for (let i = 0; i < 50; i++) s.a = [s.a, s.a]", "has more than 1048576 bytes"},
		{"self.count = 1", "use self.state.count"},
		{"self.emit()", "self.emit got undefined, at onMessage (f.js:1:"},
		{"self.emit([{}])", "self.emit got an array"},
		{"self.emit({ a: new Set() })", "the emitted row has a value of the type Set"},
		{"for (;;) try { self.emit({}); } catch {}", "limit of 10000 rows"},
		{"for (const a = 'x'.repeat(1e5); ; ) self.emit({ a })", "rows of the call are larger than the limit of 4 MiB"},
		{"self.setTimer('', 1)", "name of a timer is empty"},
		{"self.setTimer(1000)", "name of a timer is 1000"},
		{"self.clearTimer('é'.repeat(101))", "limit of 200 bytes"},
		{"self.setTimer('a')", "delay of a timer is undefined"},
		{"self.setTimer('a', '5')", "delay of a timer is a string"},
		{"self.setTimer('a', -1 / 0)", "delay of a timer is -Infinity"},
		{"self.setTimer('a', self.now + 5)", "limit of 3660 days"},
		{"for (;;) self.clearTimer('a')", "more than 10000 times"},
		{"Promise.resolve().then(() => self.emit({}))", "cannot wait for a promise"},
		{"return (async () => { throw 1; })()", "cannot wait for a promise"},
	} {
		_, _, err := e.Run(actorCall(handling(row[0])), generous)
		if _, runaway := errors.AsType[*sql.Runaway](err); err == nil || runaway || !strings.Contains(err.Error(), row[1]) {
			t.Errorf("%s\n got %v\nwant %s", row[0], err, row[1])
		}
	}
	m := e.idle.take(0)
	defer m.close()
	if n := m.tls.StackSlots(); n != 0 {
		t.Errorf("the failed calls have left %d levels on the stack", n)
	}
}

func TestHandlersAreFoundAndChecked(t *testing.T) {
	e := newEngine(t)
	for _, row := range []struct {
		code, want string
		valid      bool
	}{
		{"const onMessage = (self) => self.setTimer('a', 1); let onTimer = () => {};", "a=1", true},
		{"module.exports = { onMessage(self) { self.setTimer(Buffer.from(atob('YQ==')).toString('hex'), 1); }, onTimer() {} };", "61=1", true},
		{"exports.onMessage = (self) => self.setTimer('a', 1);", "defines no function onTimer", true},
		{"function main() {}", "defines no function onMessage", false},
		{"async function onMessage() {}", "onMessage is an async function", false},
		{"function onMessage() {} function* onTimer() {}", "onTimer is an async function or a generator", false},
	} {
		c := actorCall(row.code)
		c.Function.Module, c.Function.Buffer = true, strings.Contains(row.code, "Buffer")
		if got, err := effects(e, c), e.Check(c.Function, generous); !strings.Contains(got, row.want) || (err == nil) != row.valid {
			t.Errorf("%s\n got %s\nwant %s\nCheck: %v", row.code, got, row.want, err)
		}
	}
}

func TestActorsHaveTheLimitsOfFunctions(t *testing.T) {
	e := newEngine(t)
	for _, row := range []struct {
		body  string
		limit time.Duration
		want  error
	}{
		{"for (;;);", 2*watchdogStep + time.Millisecond, errTime},
		{"new ArrayBuffer(40 << 20)", generous, errMemory},
		{"onMessage(self)", generous, errRecursion},
		{"const r = { get a() { self.emit(r); } }; r.a", generous, errRecursion},
	} {
		if _, _, err := e.Run(actorCall(handling(row.body)), row.limit); !errors.Is(err, row.want) {
			t.Errorf("%s: %v", row.body, err)
		}
	}
}

func TestActorsLogOnceAndWithinBounds(t *testing.T) {
	e := newEngine(t)
	run := func(body string) (got string, lines []string) {
		c := actorCall("console.log('top');" + handling(body))
		c.Actor.Log = func(line string) { lines = append(lines, line) }
		got = effects(e, c)
		return got, lines
	}
	// The large buffer makes the engine start the call again.
	got, lines := run("console.log('a', NaN, row, [1]); row.r = row; console.warn(row, new Error('x')); self.emit({}); self.clearTimer('t'); new ArrayBuffer(3 << 20)")
	if want := []string{`a NaN {"deviceId":"d1","power":12.5} [1]`, "(TypeError: circular reference) Error: x"}; got != "t=0 {}" || !slices.Equal(lines, want) {
		t.Errorf("%s, with the log %q", got, lines)
	}
	got, lines = run("for (let i = 0; i < 200; i++) console.error('x'.repeat(3000)); throw 1")
	if !strings.HasPrefix(got, "error") || len(lines) != maxLogLines+1 || lines[0] != strings.Repeat("x", maxLogLine)+"…" {
		t.Errorf("%s, with %d lines", got, len(lines))
	}
}

func BenchmarkActor(b *testing.B) {
	e, c := newEngine(b), actorCall(handling("s.count = (s.count ?? 0) + 1; self.setTimer('idle', 60000)"))
	c.Actor.State = []byte(`{"count":41}`)
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := e.Run(c, time.Second); err != nil {
			b.Fatal(err)
		}
	}
	m := e.idle.take(0)
	defer m.close()
	b.ReportMetric(float64(m.cached), "snapshot-bytes")
	b.ReportMetric(float64(restoredBytes(m)), "restored-bytes")
}

func TestAnActorReadsSinceWhenTheHubIsListening(t *testing.T) {
	t.Parallel()
	e := newEngine(t)
	c := actorCall(handling("self.listeningSince = 1; s.since = self.listeningSince; s.members = Object.keys(self).length"))
	if got := effects(e, c); got != `{"since":0,"members":3}` {
		t.Errorf("without outages: %s", got)
	}
	c.Actor.ListeningSince = func(at windows.Tick) windows.Tick { return at - windows.Second }
	if got := effects(e, c); got != `{"since":1772627444678,"members":3}` {
		t.Errorf("a second after an outage: %s", got)
	}
}
