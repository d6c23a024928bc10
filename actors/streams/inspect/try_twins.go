package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// twinLookups is how many current twins a dry run asks for at a time.
const twinLookups = 16

// triedTwins are the twins of the senders in a dry run. A query is usually tried before any pipeline
// needs the twin history, so messages that the history does not cover get the current twin.
type triedTwins struct {
	past map[logPlace][]byte

	mu      sync.Mutex // guards the following while the current twins are read
	current map[device.Ref][]byte
	bytes   int
}

type logPlace struct {
	partition int32
	offset    int64
}

// of returns the twin of a message's sender, or nil.
func (t *triedTwins) of(r *trial.Record) []byte {
	if twin, ok := t.past[logPlace{partition: r.Partition, offset: r.Offset}]; ok {
		return twin
	}
	return t.current[r.Sender()]
}

// count adds the size of a twin to the total. It returns an error if the total exceeds the limit.
func (t *triedTwins) count(twin []byte) error {
	t.bytes += len(twin)
	if t.bytes > maxTriedBytes {
		return fmt.Errorf("%w: a dry run reads at most %d MiB of twins; choose a later start time", ErrTooMuch, maxTriedBytes>>20)
	}
	return nil
}

// addTwins gives a dry run that has its records the twins and enrichments that its queries read.
func (ins *Inspector) addTwins(ctx context.Context, o *trial.Options) ([]pipeline.Warning, error) {
	queries, err := pipelines.Compile(&o.Definition, true)
	if err != nil {
		return nil, err
	}

	use := catalog.TwinUseOf(queries)
	if use.Properties && ins.catalog.Enriches() {
		o.Enrichments = ins.Enrichments()
	}

	enrichesFromTwins := slices.ContainsFunc(o.Enrichments, func(e twinhistory.Enrichment) bool { return e.ReadsTwin() })
	if !use.Columns && !enrichesFromTwins {
		return nil, nil
	}

	t := &triedTwins{past: map[logPlace][]byte{}, current: map[device.Ref][]byte{}}
	o.Twin = t.of
	return ins.findTwins(ctx, t, o.Inputs[sql.DevicesSource])
}

// findTwins fills t for records of the device log. It returns a warning if it has to use current twins.
func (ins *Inspector) findTwins(ctx context.Context, t *triedTwins, records []trial.Record) ([]pipeline.Warning, error) {
	byPartition := make([][]*trial.Record, ins.Group.Partitions)
	for i := range records {
		if r := &records[i]; r.IsMessage() {
			byPartition[r.Partition] = append(byPartition[r.Partition], r)
		}
	}

	var uncovered []*trial.Record
	for p, messages := range byPartition {
		rest, err := ins.findPastTwins(ctx, t, int32(p), messages)
		if err != nil {
			return nil, err
		}
		uncovered = append(uncovered, rest...)
	}
	if len(uncovered) == 0 {
		return nil, nil
	}

	text := fmt.Sprintf("the dry run uses the current twins for %s, because the hub keeps earlier twins only while a pipeline reads twins",
		plural.Count(int64(len(uncovered)), "message"))
	return []pipeline.Warning{{Kind: pipeline.SourceWarning, Message: text}}, ins.findCurrentTwins(ctx, t, uncovered)
}

// findPastTwins looks up the messages of one partition in the history, and returns those that the
// history does not cover.
func (ins *Inspector) findPastTwins(ctx context.Context, t *triedTwins, p int32, messages []*trial.Record) (uncovered []*trial.Record, err error) {
	keys := map[string]bool{}
	for _, r := range messages {
		keys[r.Sender().Key()] = true
	}
	past := ins.Twins.NewPast(p, keys)
	defer past.Close()

	counted := map[*byte]bool{} // messages share the bytes of a version
	for _, r := range messages {
		twin, covered, err := past.Twin(ctx, r.Sender().Key(), r.Offset)
		if err == nil && len(twin) > 0 && !counted[&twin[0]] {
			counted[&twin[0]] = true
			err = t.count(twin)
		}

		switch {
		case err != nil:
			return nil, err
		case covered:
			t.past[logPlace{partition: p, offset: r.Offset}] = twin
		default:
			uncovered = append(uncovered, r)
		}
	}
	return uncovered, nil
}

// findCurrentTwins reads the current twin of each sender of the messages.
func (ins *Inspector) findCurrentTwins(ctx context.Context, t *triedTwins, messages []*trial.Record) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(twinLookups)

	asked := map[device.Ref]bool{}
	for _, r := range messages {
		sender := r.Sender()
		if asked[sender] || sender.Valid() != nil {
			continue
		}

		asked[sender] = true
		g.Go(func() error { return ins.findCurrentTwin(ctx, t, sender) })
	}
	return g.Wait()
}

// findCurrentTwin adds the current twin of one sender to t. A sender that was deleted has no twin.
func (ins *Inspector) findCurrentTwin(ctx context.Context, t *triedTwins, sender device.Ref) error {
	doc, err := ins.CurrentTwin(ctx, sender)
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot read the twin of %s for the dry run: %w", sender, err)
	}

	twin, err := doc.Twin.AppendBinary(nil)

	t.mu.Lock()
	defer t.mu.Unlock()
	t.current[sender] = twin
	return errors.Join(err, t.count(twin))
}
