package resource

import (
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
)

func link(topic, field string) Link { return Link{Ref: Topic.Named(topic), Field: field} }

func TestBreaks(t *testing.T) {
	probe, means := Type.Named("probe"), Pipeline.Named("means")
	heat := func(model string) Link {
		return Link{Ref: Topic.Named(Devices), Field: "heat", Devices: "tags.model = '" + model + "'"}
	}
	rows := []Link{link("means", ""), link("means", "mean")}
	before := Graph{
		probe:                 {Provides: []Link{heat("probe")}},
		Type.Named("oven"):    {Provides: []Link{heat("oven")}},
		Alarm.Named("ovens"):  {Reads: []Link{heat("oven")}},
		means:                 {Reads: []Link{link(Devices, "HEAT")}, Provides: rows},
		Sink.Named("archive"): {Reads: []Link{link("means", ""), link("means", AnyField)}},
	}
	for name, c := range map[string]struct {
		provider Ref
		instead  Graph
		want     []string
	}{
		"another type does not help": {probe, nil, []string{
			"the pipeline means reads the field HEAT of devices, which the type probe no longer provides",
			"the sink archive reads the topic means, and so depends on the pipeline means",
		}},
		"a lost topic is named once": {means, nil, []string{"the sink archive reads the topic means, which the pipeline means no longer provides"}},
		"a lost column": {means, Graph{means: {Provides: []Link{link("means", ""), link("means", "average")}}}, []string{
			"the sink archive reads all fields of the topic means, and may need mean, which the pipeline means no longer provides",
		}},
		"a renamed provider":     {means, Graph{Pipeline.Named("averages"): before[means]}, nil},
		"a reader that has gone": {probe, Graph{means: {Provides: rows}}, nil},
	} {
		after := maps.Clone(before)
		delete(after, c.provider)
		maps.Copy(after, c.instead)
		if got := before.Breaks(c.provider, after); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOrderPutsProvidersFirstAndSurvivesACycle(t *testing.T) {
	step := func(from, into string) Uses { return Uses{[]Link{link(from, "")}, []Link{link(into, "")}} }
	a, b, c := Pipeline.Named("a"), Pipeline.Named("b"), Pipeline.Named("c")
	if got := (Graph{a: step("y", "z"), b: step("x", "y"), c: step("y", "x")}).Order(); !slices.Equal(got, []Ref{c, b, a}) {
		t.Error(got)
	}
}

func TestCompare(t *testing.T) {
	version := func(text, query, key string) *Resource {
		return &Resource{Ref: Sink.Named("s"), YAML: "query: q.sql\nkey: ${SINK_S_KEY}\n" + text, Files: []File{{Name: "q.sql", Text: query}}, Secrets: map[string]string{"key": key}}
	}
	got := Compare(version("tags: [a]\npanels: [{title: B, width: 1}]", "old", "1"), version("panels: [{title: A}, {title: B, width: 1}]", "new", "2"))
	want := []Change{{"query", "old", "new"}, {"key", Hidden, Hidden}, {`panels."A".title`, "", "A"}, {"tags", "[a]", ""}}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func FuzzFileName(f *testing.F) {
	for _, name := range []string{"..", "../x", `a\b`, ".git", "c:x", "a.case", "a.CASE", "a~", strings.Repeat("/", 300)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		got := FileName(name)
		if name != "" && (!fs.ValidPath(got) || strings.ContainsAny(got, `/\:~`) || got[0] == '.' || strings.HasSuffix(strings.ToLower(got), ".case") || len(got) > 200) {
			t.Errorf("%q gives %q", name, got)
		}
	})
}
