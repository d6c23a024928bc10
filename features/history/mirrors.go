package history

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/features/history/topics"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// discardTimeout bounds the wait of a query that has found a damaged file of a mirror.
const discardTimeout = 5 * time.Second

// mirroredTopics returns the topics that are to be recorded as mirrors, in order. A history takes the place of a mirror.
func (k *keeper) mirroredTopics() []string {
	states := maps.Clone(k.mirrors.States())
	for _, t := range k.topics.List() {
		delete(states, t.Name)
	}

	maps.DeleteFunc(states, func(_ string, state topics.MirrorState) bool { return state != topics.Mirrored })
	return slices.Sorted(maps.Keys(states))
}

// sourcesWithMirrors implements [recorder.Options.Sources].
func (k *keeper) sourcesWithMirrors() []recorder.Source {
	list := k.sources()
	for _, name := range k.mirroredTopics() {
		list = append(list, recorder.Source{Name: name, Mine: list[0].Mine, Mirror: true})
	}
	return list
}

// tendMirrors gives a mirror to each topic that gets the rows of windows, and deletes the mirrors that have ended. Only
// the node that records calls it.
func (k *keeper) tendMirrors(ctx context.Context) error {
	k.tendingMirrors.Lock()
	defer k.tendingMirrors.Unlock()

	states := k.mirrors.States()
	names := slices.AppendSeq(k.p.Actors.Catalog.TopicsOfWindows(), maps.Keys(states))
	if len(names) == 0 {
		return nil
	}

	slices.Sort(names)
	configs, err := k.p.Log.DescribeConfigs(ctx, slices.Compact(names)...)
	if err != nil {
		return err
	}

	// Compaction deletes records between others, which the files could not follow.
	isFit := func(topic string) bool {
		return configs[topic] != nil && !configs[topic].HasPolicy("compact") && !strings.EqualFold(topic, history.Devices)
	}

	changes := map[string]topics.MirrorState{}
	for _, topic := range names {
		switch {
		case states[topic] == "" && isFit(topic) && k.hasRoomForMirror(ctx, topic):
			changes[topic] = topics.Mirrored
		case states[topic] == topics.Mirrored && !isFit(topic):
			changes[topic] = topics.Discarded
		}
	}
	if err := k.mirrors.Set(ctx, changes); err != nil {
		return err
	}

	return k.deleteDiscarded(ctx, isFit)
}

// hasRoomForMirror reports whether the folder of a topic is free. It can have a history that the hub does not know
// of, as after a restore from an older backup.
func (k *keeper) hasRoomForMirror(ctx context.Context, topic string) bool {
	if k.topics.Keep(topic) > 0 { // the mirror will follow the history
		return true
	}

	m, _, err := k.store.Load(ctx, topic)
	return err == nil && (m == nil || m.Deleted || m.Mirror)
}

// deleteDiscarded deletes the files of the mirrors that are discarded. Those of the topics that are fit begin again.
func (k *keeper) deleteDiscarded(ctx context.Context, isFit func(topic string) bool) (failed error) {
	changes := map[string]topics.MirrorState{}
	for topic, state := range k.mirrors.States() {
		if state != topics.Discarded {
			continue
		}

		if k.topics.Keep(topic) == 0 { // otherwise, the history has replaced the mirror
			if err := k.recorder.DeleteMirror(ctx, topic); err != nil {
				failed = errors.Join(failed, err)
				continue
			}
		}

		changes[topic] = ""
		if isFit(topic) {
			changes[topic] = topics.Mirrored
		}
	}

	return errors.Join(failed, k.mirrors.Set(ctx, changes))
}

// discardMirror makes all nodes read a topic from the log until its files have been written again.
func (k *keeper) discardMirror(topic string) {
	if !k.mirrors.Has(topic) {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), discardTimeout)
	defer cancel()

	k.p.Logger.Warn("a file of a result topic is missing or damaged, so the topic's files are written again", "topic", topic)
	_ = k.mirrors.Set(ctx, map[string]topics.MirrorState{topic: topics.Discarded}) // the next query tries again
}

// inspectMirrors discards those of some mirrors that lack files. A query does that too, but other programs would just
// miss the rows.
func (k *keeper) inspectMirrors(ctx context.Context, names []string) {
	for _, topic := range names {
		// After any other error, the next inspection tries again.
		missing, err := k.recorder.Missing(ctx, topic)
		hasVanished, _ := k.recorder.Vanished(ctx, topic)

		if len(missing) > 0 || hasVanished || errors.Is(err, manifest.ErrDamaged) {
			k.discardMirror(topic)
		}
	}
}

// someMirrors returns the mirrors for one periodic inspection. A bucket charges for each listing, so the mirrors of a
// large hub take turns.
func (k *keeper) someMirrors(turn int) []string {
	const perTurn = 8

	groups := slices.Collect(slices.Chunk(k.mirroredTopics(), perTurn))
	if len(groups) == 0 {
		return nil
	}
	return groups[turn%len(groups)]
}

// resultFields returns those columns of the windows in a topic whose type the query decides. So an edit that changes
// the type of a column also changes it in the files.
func resultFields(p *hub.Parts, topic string) (fields []history.Field) {
	types := map[windows.Kind]history.FieldType{
		windows.Bigint: history.Integer, windows.Float: history.Number,
		windows.String: history.Text, windows.Datetime: history.Text, windows.Bit: history.Boolean,
	}

	for _, q := range p.Actors.Catalog.QueriesInto(topic) {
		if !q.FollowsWindow() {
			continue
		}

		for _, c := range q.OutputColumns() {
			fields = append(fields, history.Field{Path: []string{c.Name}, Type: types[c.Kind]})
		}
	}
	return fields
}

// readMirrors returns the size of all mirrors. It leaves out those whose manifests cannot be read in time.
func (k *keeper) readMirrors(ctx context.Context) (all statusapi.Results) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	for _, topic := range k.mirroredTopics() {
		m, _, _ := k.store.Load(ctx, topic) // the recorder reports the error
		if m == nil || len(m.Files) == 0 {
			continue
		}

		rows, bytes := m.Size()
		all.Topics++
		all.Rows, all.Bytes = all.Rows+rows, all.Bytes+bytes
	}
	return all
}
