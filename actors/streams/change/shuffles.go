package change

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// A core runs its pipelines one after the other, so a large step or a slow function delays all
// pipelines that read its partition. With a single shuffle topic, that would include the pipelines of
// all other sources. So a hub has several shuffle topics, and keeps different sources apart on them.
//
// # Invariants
//
//   - A pipeline gets its shuffle topic when it is first applied with a query that needs a shuffle.
//   - An edit keeps the topic, so the old run and the new run have the same cores.
//   - The first topic is the only one that earlier releases know. It is used during a rolling
//     upgrade, and if the log does not let the hub create topics.
//
// Why not a topic for each pipeline: every topic costs a core, a store and a transaction per commit
// for each of its partitions.

// assignShuffles chooses and creates the shuffle topics of the definitions that begin to need one.
func (ed *Editor) assignShuffles(ctx context.Context, defs []pipelines.Definition) error {
	others, _, err := ed.Settings.Pipelines()
	if err != nil {
		return err
	}
	others = slices.Clone(others)
	for i := range defs {
		d := &defs[i]
		if d.Rules < windows.Rules4 || d.Messages { // a gateway has no memory to spare for more cores
			continue
		}
		old := slices.IndexFunc(others, func(o pipelines.Definition) bool { return o.Name == d.Name })
		if old >= 0 && others[old].Query == d.Query || !ed.mayShuffle(d) {
			continue
		}
		if n := ed.quietestShuffle(d, others); n != d.Shuffle && ed.needsShuffle(ctx, d) &&
			(old < 0 || !ed.needsShuffle(ctx, ed.catalog.AsRunning(others[old]))) {
			if err := ed.Log.EnsureTopics(ctx, ed.Shuffles[n]); err != nil {
				ed.Group.Logger.Warn("cannot create another shuffle topic, so pipelines of other sources can delay this pipeline",
					"pipeline", d.Name, "topic", ed.Shuffles[n].Name, "err", err)
			} else {
				d.Shuffle = n
			}
		}
		others = append(others, *d)
	}
	return nil
}

// mayShuffle reports whether a definition needs a shuffle if its sources have several partitions.
func (ed *Editor) mayShuffle(d *pipelines.Definition) bool {
	t, _ := ed.catalog.Compile(d) // a wrong definition has no queries
	return slices.ContainsFunc(t.Topics, func(q catalog.QueryTopics) bool { return q.TwoStages || q.United })
}

// needsShuffle is mayShuffle for the partitions that the sources have now, as far as the log tells.
func (ed *Editor) needsShuffle(ctx context.Context, d *pipelines.Definition) bool {
	t, _ := ed.catalog.Compile(d)
	return slices.ContainsFunc(t.Topics, func(q catalog.QueryTopics) bool {
		if q.United || !q.TwoStages {
			return q.United
		}
		info, err := ed.Log.Topic(ctx, q.Source)
		return err != nil || info.Partitions != 1
	})
}

// quietestShuffle returns the number of the shuffle topic that has the fewest pipelines with other
// sources than a definition's. Among equals, it prefers a topic whose cores are running already.
func (ed *Editor) quietestShuffle(d *pipelines.Definition, others []pipelines.Definition) (best uint8) {
	sourcesOf := func(d *pipelines.Definition) []string {
		t, _ := ed.catalog.Compile(d)
		return slices.Sorted(slices.Values(t.SourceTopics()))
	}
	var same, different [eventlog.ShuffleTopicCount]int
	own := sourcesOf(d)
	for i := range others {
		switch o := &others[i]; {
		case o.Name == d.Name || !ed.mayShuffle(o):
		case slices.Equal(own, sourcesOf(o)):
			same[o.Shuffle]++
		default:
			different[o.Shuffle]++
		}
	}
	for n := range uint8(eventlog.ShuffleTopicCount) {
		if different[n] < different[best] || different[n] == different[best] && same[n] > same[best] {
			best = n
		}
	}
	return best
}

// shufflePartitionsFor returns the number of shuffle partitions that a definition gets if it is applied now.
func (ed *Editor) shufflePartitionsFor(d, stored *pipelines.Definition) int {
	ofHub, _ := ed.Settings.Rules() // rulesFor has reported the error
	switch {
	case d.ShufflePartitions == pipeline.MaxShufflePartitions && stored.Name != "" && stored.ShufflePartitions == 0:
		return 0 // both mean all partitions
	case d.ShufflePartitions != 0:
		return d.ShufflePartitions
	case stored.Name != "":
		return stored.ShufflePartitions
	case windows.Rules(ofHub) < windows.Rules4, d.Messages: // the partitions of a gateway are few and never change
		return 0
	}
	return pipeline.DefaultShufflePartitions
}
