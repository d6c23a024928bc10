package pipeline

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func valid(name string) Definition {
	d := Default()
	d.Name, d.Query = name, "SELECT v INTO o FROM s"
	return d
}

func TestValidateNamesTheKey(t *testing.T) {
	for _, c := range []struct {
		change func(*Definition)
		want   string // key and value; empty: allowed
	}{
		{func(*Definition) {}, ""},
		{func(d *Definition) { d.Name = strings.Repeat("x", 64) }, ""},
		{func(d *Definition) { d.Late, d.OutOfOrder, d.Grace = 0, 0, 0 }, ""},
		{func(d *Definition) { d.Late = 20*windows.Day + 86399*windows.Second }, ""},
		{func(d *Definition) {
			d.OnLate, d.OnOutOfOrder, d.OnEarly, d.Arrival = "accept", "side_output", "clamp", "read"
		}, ""},
		{func(d *Definition) { d.Key = "" }, ""},

		{func(d *Definition) { d.Name = "" }, `name: invalid value ""`},
		{func(d *Definition) { d.Name = "a/b" }, `name: invalid value "a/b"`},
		{func(d *Definition) { d.Name = strings.Repeat("x", 65) }, `name: invalid value "xxx`},
		{func(d *Definition) { d.Query = " \n" }, `query: invalid value " \n"`},
		{func(d *Definition) { d.Late = 21 * windows.Day }, `late: invalid value "21d"`},
		{func(d *Definition) { d.OutOfOrder = -windows.Second }, `out_of_order: invalid value "-1s"`},
		{func(d *Definition) { d.Early = 0 }, `early: invalid value "0s"`},
		{func(d *Definition) { d.Grace = 21 * windows.Day }, `grace: invalid value "21d"`},
		{func(d *Definition) { d.OnLate = "clamp" }, `on_late: invalid value "clamp"`},
		{func(d *Definition) { d.OnOutOfOrder = "" }, `on_out_of_order: invalid value ""`},
		{func(d *Definition) { d.OnEarly = "accept" }, `on_early: invalid value "accept"`},
		{func(d *Definition) { d.Arrival = "guess" }, `arrival: invalid value "guess"`},
	} {
		d := valid("p")
		c.change(&d)
		switch e := d.Validate(); {
		case c.want == "" && e != nil:
			t.Errorf("%+v: %v", d, e)
		case c.want != "" && (e == nil || !errors.Is(e, ErrDefinition) || !strings.HasPrefix(e.Error(), c.want)):
			t.Errorf("%v, want %s", e, c.want)
		}
	}
}

func TestValidateAllNamesThePipeline(t *testing.T) {
	wrong := valid("c")
	wrong.Late = -1
	if _, e := ValidateAll([]Definition{valid("a"), valid("b")}); e != nil {
		t.Error(e)
	}
	if i, e := ValidateAll([]Definition{valid("a"), valid("b"), wrong}); i != 2 || e == nil || e.Key != "late" {
		t.Errorf("%d: %v", i, e)
	}
	if i, e := ValidateAll([]Definition{valid("a"), valid("b"), valid("a")}); i != 2 || e == nil || e.Key != "name" {
		t.Errorf("%d: %v", i, e)
	}
}
