package udf

import (
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestObjectsWithALayoutBehaveLikeOthers(t *testing.T) {
	e := newEngine(t)
	for _, body := range []string{
		"s.a.power++; s.row = row",
		"delete row.power; delete s.a.deviceId; s.a.deviceId = 1; s.row = row",
		"row.x = s.a.y = 1; s.b[3] = 2; s.keys = [row, s.a, s.b].map(Object.keys)",
		"Object.freeze(s.a); s.a.power = s.b.power = row.power = 7; s.row = row",
		"s.a.power = undefined; s.c = { deviceId: 1, power: 2 }",
		"Object.defineProperty(s.a, 'power', { enumerable: false })",
		"Object.defineProperty(s.a, 'power', { get() { return 1; } })",
		"Object.setPrototypeOf(row, { z: 1 }); s.z = [row.z, s.a.z ?? 0]",
		"s.b.power = NaN",
		"if (self.key) { s.a = s.b = null; for (let i = 0; i < 20; i++) { const o = { big: new Uint8Array(1e5) }; o.o = o; } s.row = row; }",
	} {
		c := actorCall(handling(body))
		c.Actor.State = []byte(`{"a":{"deviceId":"é","power":1},"b":{"deviceId":[{}],"power":2.5},"__proto__":{"9":1,"x\"":2}}`)
		want := effects(e, c)
		c.Actor.Key = windows.Value{}
		for range 3 * sampleEvery {
			effects(e, c)
		}
		c.Actor.Key = windows.StringOf("d1")
		if got := effects(e, c); got != want {
			t.Errorf("%s\n got %s\nwant %s", body, got, want)
		}
	}
}

func TestCommonNamesGetALayout(t *testing.T) {
	c := actorCall(handling("s.count++"))
	c.Actor.State = []byte(`{"count":1}`)
	l := warm(t, newEngine(t), c).programs[programKey{c.Function.Hash, true}].layouts
	if len(l.all) != 2 || l.find(c.Actor.Row.Record().Fields).Fis_hashed == 0 {
		t.Errorf("the row and the state have the layouts %v", l.all)
	}
}

func TestANewLayoutDoesNotLoadTheScriptAgain(t *testing.T) {
	e, c := newEngine(t), actorCall(handling("s.count++"))
	c.Actor.State = []byte(`{"count":1}`)
	for n := range 3 * sampleEvery {
		// Without a time limit, the watchdog cannot replace the machine.
		if _, _, err := e.Run(c, 0); err != nil || string(c.Actor.Outcome.State) != `{"count":2}` {
			t.Fatalf("call %d: %s, %v", n, c.Actor.Outcome.State, err)
		}
		c.Function.Code = "throw 'loaded again'" // the hash stays
	}
}

func TestStateIsReadAsJSONParseReadsIt(t *testing.T) {
	e := newEngine(t)
	c := actorCall(handling("self.state = { same: Object.is(s.v, JSON.parse(self.key)) }"))
	for _, text := range []string{
		"0", "-0", "-0 ", "-0.0", "-0e0", "-0.5", "0.1", "1e999", "1e-999", "5e-324", "1.7976931348623157e308", "9007199254740993",
		"-9223372036854775808", "123456789012345678901", "0.30000000000000004", `""`, `"2026-03-04"`, `"\ud800"`, `"😀\n\\"`, "null", "true",
	} {
		c.Actor.Key, c.Actor.State = windows.StringOf(text), []byte(`{"v":1,"v":`+text+`}`)
		if got := effects(e, c); got != `{"same":true}` {
			t.Errorf("%s: %s", text, got)
		}
	}
}
