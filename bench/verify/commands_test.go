package verify

import (
	"testing"
	"time"
)

func TestCommandsReachTheirDeviceAndComeAgainOnlyAfterTheirLock(t *testing.T) {
	for _, c := range []struct {
		name   string
		with   func(m *commands, c *commandRun)
		logged int
		want   string // part of the finding; "": none
	}{
		{"settled", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})(zero)
		}, 1, ""},
		{"no answer, and not in the log", func(*commands, *commandRun) {}, 0, ""},
		{"no answer, and settled", func(m *commands, _ *commandRun) { m.delivered("d", 0, delivery{session: 1, at: at(1)})(zero) }, 1, ""},
		{"again in another session", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})
			m.delivered("d", 0, delivery{session: 2, at: at(2)})(zero)
		}, 1, ""},
		{"again after the lock", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})
			m.delivered("d", 0, delivery{session: 1, at: at(1).Add(lockTime)})(zero)
		}, 1, ""},
		{"again at once", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})(zero)
			m.delivered("d", 0, delivery{session: 1, at: at(2)})(zero)
		}, 1, "delivered at 00:00:01.000, was settled at 00:00:00.000, and was delivered again at 00:00:02.000 in the same session"},
		{"never delivered", func(m *commands, c *commandRun) { m.accepted(c) }, 1, "never reached its device"},
		{"delivered, never settled", func(m *commands, c *commandRun) { m.accepted(c); m.delivered("d", 0, delivery{session: 1, at: at(1)}) }, 1, "never reached its device"},
		{"not in the log", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})(zero)
		}, 0, "not in the log"},
		{"twice in the log", func(m *commands, c *commandRun) {
			m.accepted(c)
			m.delivered("d", 0, delivery{session: 1, at: at(1)})(zero)
		}, 2, "2 times in the log"},
		{"for another device", func(m *commands, _ *commandRun) { m.delivered("e", 0, delivery{session: 1, at: at(1)})(zero) }, 0, "that was never sent"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, v := &commands{}, &Verdict{}
			c.with(m, m.send("d", "n1", zero))
			v.judgeCommands(m, map[int]int{0: c.logged})
			wantFinding(t, v, c.want)
		})
	}
}

func TestAMessageIDNamesItsCommand(t *testing.T) {
	for id, want := range map[string]int{messageID(0): 0, messageID(71): 71, "": -1, "other": -1} {
		if got := commandNumber(id); got != want {
			t.Errorf("%q: %d, want %d", id, got, want)
		}
	}
	if lockTime != time.Minute {
		t.Error("the lock of a command is not the hub's default")
	}
}
