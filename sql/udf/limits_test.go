package udf

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

func TestTimeWithoutAProcessorDoesNotCount(t *testing.T) {
	e, c := newEngine(t), callOf(returning("7"))
	outcome(e, c) // starts the interpreter
	stalled := false
	_, err := e.run(0, 100*time.Millisecond, func(m *machine, l limits) {
		if stalled {
			return
		}
		// The thread uses no CPU time until the watchdog has struck.
		for look := time.Tick(20 * time.Millisecond); !stalled; <-look {
			m.watchdog.mu.Lock()
			stalled = m.watchdog.revoked
			m.watchdog.mu.Unlock()
		}
		m.call(c, l)
	})
	if err != nil {
		t.Errorf("a call that only waited: %v", err)
	}
}

func TestTheStackCountsAsMemory(t *testing.T) {
	e := newEngine(t)
	for name, code := range map[string]string{
		"bound arguments": `function main(n) {
			const again = f.bind(null, ...new Array(30000).fill(1));
			function f() { return --n ? again() : 'done'; }
			return again();
		}`,
		"large frames": `const f = new Function('n', 'return n < 0 ? f(' + '1,'.repeat(30000) + '1) : n ? f(n - 1) + "" : "done"');
			function main(n) { return f(n); }`,
	} {
		if got := outcome(e, callOf(code, windows.BigintOf(20))); got != "'done'" {
			t.Errorf("10 MiB of %s: %s", name, got)
		}
		large := callOf(code, windows.BigintOf(100))
		for _, limit := range []time.Duration{generous, 0} {
			if _, _, err := e.Run(large, limit); !errors.Is(err, errMemory) {
				t.Errorf("46 MiB of %s with the time limit %v: %v", name, limit, err)
			}
		}
	}
	repeated := "function main() { const f = (() => 1).bind(null, ...new Array(10000)); let n = 0; while (n < 300) n += f(); return n; }"
	if got := outcome(e, callOf(repeated)); got != "300" {
		t.Errorf("calls that have returned still count: %s", got)
	}
}

func TestRegExpDescribesTheLastMatch(t *testing.T) {
	e := newEngine(t)
	for _, row := range [][2]string{
		{`/(b)(x)?(c)/.test('abcd'), /z/.test('y'), ['$1', '$2', '$9', 'lastMatch', '$+', 'leftContext', "$'", 'input'].map(n => RegExp[n])`,
			"['b' '' '' 'bc' 'c' 'a' 'd' 'abcd']"},
		{`[RegExp.$1, RegExp.lastMatch, RegExp.lastParen]`, "['' '' '']"},
		{`['a1b2'.replace(/(\d)/g, '<$1>'), RegExp.$1]`, "['a<1>b<2>' '2']"},
		{`'a1'.match(/(\d)/).pop(), RegExp.$1`, "'1'"},
		{`'a-b'.split(/(-)/), RegExp.$1`, "'-'"},
		{`'a7'.search(/(\d)/), new Date('2020-01-02T03:04Z').toString(), RegExp.$1`, "'7'"},
	} {
		c := callOf(returning(row[0]))
		c.Function.RegExpStatics = true
		if got := outcome(e, c); got != row[1] {
			t.Errorf("%s\n got %s\nwant %s", row[0], got, row[1])
		}
	}
}

func TestAnExceptionOnATimeStringSuggestsCast(t *testing.T) {
	e, text := newEngine(t), windows.StringOf("2026-03-04T12:30:45Z")
	record := windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "at", Value: text}}})
	for _, c := range []struct {
		expression string
		arg        windows.Value
		hint       bool
	}{
		{"x.getUTCHours()", text, true},
		{"x.at.getUTCHours()", record, true},
		{"x.getUTCHours()", windows.StringOf("pump"), false},
		{"missing", record, false},
		{"new Map()", text, false},
	} {
		if got := outcome(e, callOf(returning(c.expression), c.arg)); !strings.HasPrefix(got, "error") || strings.Contains(got, "CAST(") != c.hint {
			t.Errorf("%s of %s: %s", c.expression, show(c.arg), got)
		}
	}
}
