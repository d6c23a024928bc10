package streams

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/settings/settingstest"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestNewerRulesNameAReferenceWhoseTypesWouldChange(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	s := settingstest.Follow(t, log)

	env := catalog.Env{Tables: references.New(references.Options{Settings: s, Log: log, Now: time.Now})}
	rn := &Runner{Env: env, catalog: &catalog.Catalog{Env: env}}
	rn.chains.Store(&chains{})
	d := pipelines.Definition{Name: "p", References: pipeline.ReferencesOf(pipeline.Reference{Name: "r", File: "r.csv"})}
	for _, c := range []struct {
		rules windows.Rules
		first pipeline.Rows
		want  []string
	}{
		{windows.Rules3, `{"id":4711}`, []string{"columns of the reference r get other types when its CSV file is applied again"}},
		{windows.Rules4, `{"id":4711}`, nil},
		{windows.Rules3, `{"id":"4711"}`, nil},
	} {
		check(rn.Tables.Put(t.Context(), nil, references.Upload{Key: "p/r", File: "r.csv", Rows: c.first + "\n" + `{"id":"fan-2"}` + "\n"}))
		d.Rules = c.rules
		if got := rn.newerRules(&d, &catalog.Compiled{}); !slices.Equal(got, c.want) {
			t.Errorf("version %d with %s: got %q, want %q", c.rules, c.first, got, c.want)
		}
	}
}
