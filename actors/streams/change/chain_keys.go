package change

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// correctKeys sets the key of a reader to none if its writer spreads the rows of one key over the
// partitions. A writer with GROUP BY deviceId, sensor does that, so a reader with GROUP BY deviceId would
// write one row for each partition. The writer may be stored already, or be among the definitions.
func (ed *Editor) correctKeys(defs []pipelines.Definition) {
	var writers map[string]*sql.Query
	for i := range defs {
		d := &defs[i]
		t, _ := ed.catalog.Compile(d) // a definition that does not compile has no leaves
		for _, leaf := range sql.Leaves(t.Plan) {
			if leaf.TimeColumn == "" || leaf.FromDevices || d.Rules.OrNewest() < windows.Rules5 {
				continue
			}
			if writers == nil {
				writers = ed.writersWith(defs)
			}
			if !readsCompoundKeys(leaf, writers) {
				continue
			}
			keyless := *d
			keyless.Key = "none"
			_, before, _ := ed.growth.CountShuffles(*d, leaf.Source)
			if _, after, _ := ed.growth.CountShuffles(keyless, leaf.Source); after > before {
				*d = keyless
			}
		}
	}
}

// writersWith returns a query that writes each topic once some definitions have been applied.
func (ed *Editor) writersWith(defs []pipelines.Definition) map[string]*sql.Query {
	stored, _, _ := ed.Settings.Pipelines() // Reconcile reports damaged settings
	writers := map[string]*sql.Query{}
	for _, d := range slices.Concat(stored, defs) {
		t, _ := ed.catalog.Compile(&d)
		for _, q := range t.Plan {
			writers[q.Into] = q
		}
	}
	return writers
}

// readsCompoundKeys reports whether the keys in the source of a leaf are made of several values.
func readsCompoundKeys(leaf *sql.Query, writers map[string]*sql.Query) (compound bool) {
	for range len(writers) { // filters may pass keys on in a circle
		if leaf == nil || leaf.FromDevices || writers[leaf.Source] == nil {
			break
		}
		compound, leaf = writers[leaf.Source].HasCompoundKey()
	}
	return compound
}
