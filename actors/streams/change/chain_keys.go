package change

import (
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
)

// correctKeys sets the key of a reader to none if its writer spreads the rows of one key over the
// partitions. A writer with GROUP BY deviceId, sensor does that, so a reader with GROUP BY deviceId would
// write one row for each partition. The writer may be stored already, or be among the definitions.
func (ed *Editor) correctKeys(defs []pipelines.Definition) {
	var writers map[string]*sql.Query // found on demand, because that compiles all pipelines
	for i := range defs {
		d := &defs[i]

		for _, leaf := range sql.Leaves(ed.catalog.Plan(d)) {
			mayFollowWriter := leaf.TimeColumn != "" && !leaf.FromDevices
			if !mayFollowWriter {
				continue
			}

			if writers == nil {
				writers = ed.writersWith(defs)
			}
			if readsCompoundKeys(leaf, writers) && ed.keySavesShuffle(*d, leaf.Source) {
				d.Key = noKey
			}
		}
	}
}

// noKey is the value of the setting key for a source whose partitions say nothing about its groups.
const noKey = "none"

// keySavesShuffle reports whether the queries over a topic would need more shuffles without the definition's key.
func (ed *Editor) keySavesShuffle(d pipelines.Definition, topic string) bool {
	_, withKey, _ := ed.growth.CountShuffles(d, topic)
	d.Key = noKey
	_, withoutKey, _ := ed.growth.CountShuffles(d, topic)
	return withoutKey > withKey
}

// writersWith returns a query that writes each topic once some definitions have been applied.
func (ed *Editor) writersWith(defs []pipelines.Definition) map[string]*sql.Query {
	stored, _, _ := ed.Settings.Pipelines() // streams.Runner.Reconcile reports damaged settings
	writers := map[string]*sql.Query{}
	for _, d := range slices.Concat(stored, defs) {
		for _, q := range ed.catalog.Plan(&d) {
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
