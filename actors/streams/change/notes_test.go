package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestOnlyAnEditThatChangesTheMeaningOfRowsGetsANote(t *testing.T) {
	group := &host.Group{}
	group.Log = &eventlog.Log{}
	cat := catalog.New(catalog.Env{Group: group, Shuffles: []eventlog.TopicSpec{{Name: "shuffle"}}}, nil)
	defer cat.Functions.Close()
	ed := &Editor{Env: cat.Env, catalog: cat}

	type edit = func(before, after *pipelines.Definition)
	replace := func(old, with string) edit {
		return func(_, after *pipelines.Definition) { after.Query = strings.Replace(after.Query, old, with, 1) }
	}
	const changed = "sums query-changed by 05:00"

	for name, c := range map[string]struct {
		edit edit
		want string
	}{
		"the same text":      {edit: replace("", "")},
		"only the layout":    {edit: replace("SELECT", "-- a comment\nselect  ")},
		"another delay":      {edit: func(_, after *pipelines.Definition) { after.Late, after.OutOfOrder = windows.Hour, windows.Hour }},
		"another repair":     {edit: func(_, after *pipelines.Definition) { after.Repair *= 2 }},
		"repair is removed":  {edit: func(_, after *pipelines.Definition) { after.Repair, after.OnEarly = 0, "clamp" }},
		"repair is added":    {edit: func(before, _ *pipelines.Definition) { before.Repair = 0 }, want: "peaks repair-added by 05:00, sums repair-added by 05:00"},
		"another expression": {edit: replace("SUM(v)", "SUM(2 * v)"), want: changed},
		"another filter":     {edit: replace("GROUP BY", "WHERE v > 0 GROUP BY"), want: changed},
		"another policy":     {edit: func(_, after *pipelines.Definition) { after.OnEarly = "clamp" }, want: "peaks query-changed by 05:00, " + changed},
		"longer windows":     {edit: replace("hour, 1", "hour, 12"), want: "sums windows-changed by 12:00"},
		"the second query":   {edit: replace("MAX(v)", "MIN(v)"), want: "peaks query-changed by 05:00"},
	} {
		before := pipeline.Default()
		before.Name, before.Repair = "p", windows.Day
		before.Query = `SELECT deviceId, SUM(v) AS v INTO sums FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(hour, 1)
			SELECT deviceId, MAX(v) AS v INTO peaks FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(hour, 1)`
		written := map[string]windows.Span{"sums": windows.Between(windows.Hour, 5*windows.Hour), "peaks": windows.Between(windows.Hour, 5*windows.Hour)}
		change := &pending{def: before, earlier: &earlierRuns{written: written}}
		c.edit(&before, &change.def)
		if _, err := cat.Compile(&change.def); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		notes := ed.notesOf(change, &before, &transaction{})
		var got []string
		for _, n := range notes {
			got = append(got, fmt.Sprintf("%s %s by %s", n.Topic, n.Cause, n.Ends.Last().Time().UTC().Format("15:04")))
		}
		if advice := outdatedAdvice("p", notes); strings.Join(got, ", ") != c.want || (advice == nil) != (c.want == "") {
			t.Errorf("%s: the notes are %q with the advice %q, want %s", name, got, advice, c.want)
		}
	}
}
