package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
)

// A core has room for the windows of so many steps, one over the other; who applies a pipeline
// with more is told.
func TestCompileRefusesMoreStepsThanACoreRuns(t *testing.T) {
	script := func(steps int) *Definition {
		var b strings.Builder
		b.WriteString("WITH s0 AS (SELECT deviceId, COUNT(*) AS n FROM devices GROUP BY deviceId, TumblingWindow(second, 1))")
		for i := 1; i < steps-1; i++ {
			fmt.Fprintf(&b, ", s%d AS (SELECT deviceId, MAX(n) AS n FROM s%d GROUP BY deviceId, TumblingWindow(second, 1))", i, i-1)
		}
		fmt.Fprintf(&b, " SELECT deviceId, MAX(n) AS n INTO o FROM s%d GROUP BY deviceId, TumblingWindow(second, 1)", steps-2)
		return &Definition{Name: "p", Query: b.String(), Late: DefaultLate, Early: DefaultEarly}
	}
	for _, single := range []bool{true, false} {
		if _, err := Compile(script(sql.MaxNodes), single); err != nil {
			t.Errorf("%d steps: %v", sql.MaxNodes, err)
		}
		if _, err := Compile(script(sql.MaxNodes+1), single); err == nil || !strings.Contains(err.Error(), "split the script") {
			t.Errorf("%d steps: %v", sql.MaxNodes+1, err)
		}
	}
	c := New(Options{Source: "devices", FromDevices: true}, 0)
	if _, err := c.Switch([]Definition{*script(sql.MaxNodes)}, 1, nil); err != nil {
		t.Errorf("the core: %v", err)
	}
}

func TestKeepsWindows(t *testing.T) {
	const query = "SELECT deviceId, COUNT(*) AS n INTO o FROM devices GROUP BY deviceId, TumblingWindow(second, 10)"
	running := Definition{Name: "p", Query: query, Late: DefaultLate, Early: DefaultEarly}
	for _, c := range []struct {
		change string
		next   func(*Definition)
		want   bool
	}{
		{"none", func(*Definition) {}, true},
		{"spacing", func(d *Definition) { d.Query = strings.ReplaceAll(query, " FROM", "\n  from") }, true},
		{"a default spelled out", func(d *Definition) { d.OnLate = "adjust" }, true},
		{"another SELECT beside it", func(d *Definition) { d.Query = query + "; SELECT deviceId INTO x FROM devices" }, true},
		{"another column", func(d *Definition) { d.Query = strings.Replace(query, " AS n", " AS n, MAX(v) AS m", 1) }, false},
		{"another window", func(d *Definition) { d.Query = strings.Replace(query, "10", "20", 1) }, false},
		{"another tolerance", func(d *Definition) { d.Late++ }, false},
		{"a mistake", func(d *Definition) { d.Query = "SELEC" }, false},
	} {
		next := running
		c.next(&next)
		if got := KeepsWindows(&running, &next, true); got != c.want {
			t.Errorf("%s: %t", c.change, got)
		}
		if next.Query == "SELEC" {
			continue
		}
		// The core does as is said.
		core := New(Options{Source: "devices", FromDevices: true, SinglePartition: true}, 0)
		if _, err := core.Switch([]Definition{running}, 1, nil); err != nil {
			t.Fatal(err)
		}
		before := core.pipes[0]
		if _, err := core.Switch([]Definition{next}, 2, nil); err != nil {
			t.Fatal(err)
		}
		if kept := slices.Contains(core.pipes, before); kept != c.want {
			t.Errorf("%s: the core keeps them: %t", c.change, kept)
		}
	}
}

func TestAnotherPartOfAUnionDropsItsWindows(t *testing.T) {
	const parts = "SELECT a AS g FROM devices UNION SELECT b AS g FROM devices"
	of := func(parts string) *Definition {
		return &Definition{Name: "p", Late: DefaultLate, Early: DefaultEarly,
			Query: "WITH u AS (" + parts + ") SELECT g, COUNT(*) AS n INTO o FROM u GROUP BY g, TumblingWindow(second, 10)"}
	}
	if !KeepsWindows(of(parts), of(parts), false) {
		t.Error("the same union")
	}
	if KeepsWindows(of(parts), of(parts+" UNION SELECT c AS g FROM devices"), false) {
		t.Error("its groups get other records")
	}
}
