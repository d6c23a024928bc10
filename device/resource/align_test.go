package resource

import (
	"slices"
	"strings"
	"testing"
)

func TestAChangeOfOneWordIsOneChange(t *testing.T) {
	const text = `fields: {heat: {type: number, max: 5}, door: {type: text}}
panels:
- {title: Heat, kind: number, sql: a, thresholds: [{value: 1, color: red}]}
- {title: Door, kind: states, sql: b}`

	for _, c := range []struct {
		old, next string
		want      []Change
	}{
		{old: "Heat", next: "Warmth", want: []Change{{Key: `panels."Warmth".title`, From: "Heat", To: "Warmth"}}},
		{old: "Heat", next: "Door", want: []Change{{Key: "panels[0].title", From: "Heat", To: "Door"}}},
		{old: "title: Door, ", next: "", want: []Change{{Key: "panels[1].title", From: "Door"}}},
		{old: "red", next: "blue", want: []Change{{Key: `panels."Heat".thresholds[0].color`, From: "red", To: "blue"}}},
		{old: "heat", next: "warmth", want: []Change{{Key: "fields", From: "heat", To: "warmth"}}},
		{old: "- {title: Heat", next: "- {title: New, kind: map}\n- {title: Warmth", want: []Change{
			{Key: `panels."New".title`, To: "New"}, {Key: `panels."New".kind`, To: "map"}, {Key: `panels."Warmth".title`, From: "Heat", To: "Warmth"},
		}},
	} {
		if got := Compare(&Resource{YAML: text}, &Resource{YAML: strings.Replace(text, c.old, c.next, 1)}); !slices.Equal(got, c.want) {
			t.Errorf("%q in place of %q gives %q, want %q", c.next, c.old, got, c.want)
		}
	}
}
