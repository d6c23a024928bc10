package edgesim

import (
	"strings"
	"testing"
	"time"
)

func TestTheVerdictFindsEachKindOfFault(t *testing.T) {
	end := time.Unix(1_800_000_000, 0) // of a window
	at := func(ms int) time.Time { return end.Add(time.Duration(ms) * time.Millisecond) }
	sent := map[string][]message{"a": {{at(-500), at(-490)}, {at(-5), at(5)}, {at(500), at(510)}, {sent: at(600)}}}
	first, second := windowKey{"a", end.UnixMilli()}, windowKey{"a", end.Add(window).UnixMilli()}
	e0, e1, e2, e3 := event{0, at(-495)}, event{1, end}, event{2, at(505)}, event{3, at(900)}
	for _, c := range []struct {
		name   string
		events []event
		rows   map[windowKey]row
		want   string
	}{
		{"right", []event{e0, e1, e2}, map[windowKey]row{first: {2, 1}, second: {1, 2}}, "0 lost, 0 doubled, 0 out of order, 0 wrong"},
		{"right, with an unacknowledged message", []event{e0, e1, e2, e3}, map[windowKey]row{first: {2, 1}, second: {2, 5}}, "0 lost, 0 doubled, 0 out of order, 0 wrong"},
		{"lost", []event{e0, e1}, map[windowKey]row{first: {2, 1}}, "1 lost, 0 doubled, 0 out of order, 0 wrong"},
		{"doubled", []event{e0, e1, e2, e2}, map[windowKey]row{first: {2, 1}, second: {2, 4}}, "0 lost, 1 doubled, 0 out of order, 0 wrong"},
		{"swapped", []event{e1, e0, e2}, map[windowKey]row{first: {2, 1}, second: {1, 2}}, "0 lost, 0 doubled, 1 out of order, 0 wrong"},
		{"the hub's time", []event{e0, {1, at(505)}, e2}, map[windowKey]row{first: {1, 0}, second: {2, 3}}, "0 lost, 0 doubled, 0 out of order, 1 wrong"},
		{"another window", []event{e0, e1, e2}, map[windowKey]row{second: {3, 3}}, "0 lost, 0 doubled, 0 out of order, 2 wrong"},
	} {
		var v Verdict
		v.judge(sent, &arrivals{events: map[string][]event{"a": c.events}, rows: c.rows})
		if !strings.HasSuffix(v.String(), c.want) || v.Passed() != strings.HasPrefix(c.name, "right") || v.Acknowledged != 3 {
			t.Errorf("%s: %s, %q", c.name, &v, v.Findings)
		}
	}
}
