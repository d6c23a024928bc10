package change

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// A core runs its pipelines one after the other, so a large step or a slow function delays all
// pipelines that read its partition. With a single shuffle topic, that would include the pipelines of
// all other sources. So a hub has several shuffle topics, and keeps different sources apart on them.
//
// # Invariants
//
//   - A pipeline gets its shuffle topic when it is first applied with a query that needs a shuffle.
//   - An edit keeps the topic, so the old run and the new run have the same cores.
//   - The first topic is used if the log does not let the hub create topics.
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
		stored := findNamed(others, d.Name)
		if !ed.mayChooseShuffle(d, stored) {
			continue
		}

		if n := ed.quietestShuffle(d, others); n != d.Shuffle && ed.beginsToShuffle(ctx, d, stored) {
			ed.moveToShuffle(ctx, d, n)
		}
		others = append(others, *d) // the choice counts for the remaining definitions
	}
	return nil
}

// mayChooseShuffle reports whether a definition could get another shuffle topic, without asking the log.
// stored is nil for a new pipeline.
func (ed *Editor) mayChooseShuffle(d, stored *pipelines.Definition) bool {
	switch {
	case d.Messages:
		// A gateway has no memory to spare for more cores.
		return false
	case stored != nil && stored.Query == d.Query:
		// An unchanged query stays on its cores.
		return false
	}
	return ed.mayShuffle(d)
}

// beginsToShuffle reports whether a definition needs a shuffle, and the stored pipeline, if any, needs none.
func (ed *Editor) beginsToShuffle(ctx context.Context, d, stored *pipelines.Definition) bool {
	if !ed.needsShuffle(ctx, d) {
		return false
	}
	return stored == nil || !ed.needsShuffle(ctx, ed.catalog.AsRunning(*stored))
}

// moveToShuffle creates the shuffle topic n and gives it to a definition. If that fails, the definition keeps
// its topic, which costs only time.
func (ed *Editor) moveToShuffle(ctx context.Context, d *pipelines.Definition, n uint8) {
	if err := ed.Log.EnsureTopics(ctx, ed.Shuffles[n]); err != nil {
		ed.Group.Logger.Warn("cannot create another shuffle topic, so pipelines of other sources can delay this pipeline",
			"pipeline", d.Name, "topic", ed.Shuffles[n].Name, "err", err)
		return
	}
	d.Shuffle = n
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
		switch {
		case q.United:
			// The rows of several sources meet only on the shuffle topic.
			return true
		case q.TwoStages:
			// A source that the log cannot describe may have several partitions.
			info, err := ed.Log.Topic(ctx, q.Source)
			return err != nil || info.Partitions != 1
		}
		return false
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
			// This pipeline does not compete with d.
		case slices.Equal(own, sourcesOf(o)):
			same[o.Shuffle]++
		default:
			different[o.Shuffle]++
		}
	}

	for n := range uint8(eventlog.ShuffleTopicCount) {
		quieter := different[n] < different[best]
		winsTie := different[n] == different[best] && same[n] > same[best]
		if quieter || winsTie {
			best = n
		}
	}
	return best
}

// shufflePartitionsFor returns the number of shuffle partitions that a definition gets if it is applied now.
func shufflePartitionsFor(d, stored *pipelines.Definition) int {
	exists := stored.Name != ""

	switch {
	case exists && stored.ShufflePartitions == 0 && d.ShufflePartitions == pipeline.MaxShufflePartitions:
		// Both mean all partitions, so the definition must not look changed.
		return 0

	case d.ShufflePartitions != 0:
		return d.ShufflePartitions

	case exists:
		// Another number would move the pipeline's groups.
		return stored.ShufflePartitions

	case d.Messages:
		// The partitions of a gateway are few and never change.
		return 0
	}
	return pipeline.DefaultShufflePartitions
}
