package verify

import (
	"strings"
	"testing"
)

func TestMethodsRunOnceAndAreAnsweredByTheirDevice(t *testing.T) {
	for _, c := range []struct {
		name string
		with func(m *methods, c *methodRun)
		want string // part of the finding; "": none
	}{
		{"answered", func(m *methods, c *methodRun) { m.ran("d", c.number, 5); m.ended(c, 5, true, false) }, ""},
		{"no answer, and it ran", func(m *methods, c *methodRun) { m.ran("d", c.number, 5); m.ended(c, 0, false, false) }, ""},
		{"no answer, and it did not run", func(m *methods, c *methodRun) { m.ended(c, 0, false, false) }, ""},
		{"run twice", func(m *methods, c *methodRun) {
			m.ran("d", c.number, 5)
			m.ran("d", c.number, 6)
			m.ended(c, 6, true, false)
		}, "run 2 times"},
		{"answered by nobody", func(m *methods, c *methodRun) { m.ended(c, 5, true, false) }, "did not run it"},
		{"another answer", func(m *methods, c *methodRun) { m.ran("d", c.number, 5); m.ended(c, 6, true, false) }, "the device responded with 5"},
		{"refused and run", func(m *methods, c *methodRun) { m.ran("d", c.number, 5); m.ended(c, 0, false, true) }, "was offline"},
		{"another device's", func(m *methods, c *methodRun) { m.ran("e", c.number, 5); m.ended(c, 0, false, false) }, "was never called"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, v := &methods{}, &Verdict{}
			c.with(m, m.call("d", "n1", zero))
			v.judgeMethods(m)
			wantFinding(t, v, c.want)
		})
	}
}

func wantFinding(t *testing.T, v *Verdict, part string) {
	t.Helper()
	found := strings.Join(v.Findings, "\n")
	switch {
	case part == "" && found != "":
		t.Errorf("found %s", found)
	case part != "" && (len(v.Findings) != 1 || !strings.Contains(found, part)):
		t.Errorf("found %q, want %q", found, part)
	}
}
