package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// actorsTimeout bounds the waits of awaitActors, and those of snapshotActors. In silence, a row with an
	// event time waits for the setting late, which is 5 s by default.
	actorsTimeout = 10 * time.Second
	parallelWaits = 16
	stablePoll    = 20 * time.Millisecond

	// maxReadings ends the backup of a partition that is written about as fast as it can be read.
	maxReadings       = 8
	actorsMemoryLimit = 16 << 20
)

// actorOptions are what the backup of actors needs of its node. All are required.
type actorOptions struct {
	hub string
	log *eventlog.Log
	dir string // for temporary files
	now func() time.Time
	// await returns when a pipeline's actors have handled the input that is in the log, or when ctx ends.
	await func(context.Context, *pipelines.Definition)
}

// awaitActors gives the actors in the settings a few seconds to handle the input that is in the log.
func awaitActors(ctx context.Context, o actorOptions, values map[string][]byte) {
	ctx, cancel := context.WithTimeout(ctx, actorsTimeout)
	defer cancel()

	var waits errgroup.Group
	waits.SetLimit(parallelWaits)
	for key, value := range values {
		if d := pipelineWithActors(key, value); d != nil {
			waits.Go(func() error {
				o.await(ctx, d)
				return nil
			})
		}
	}
	_ = waits.Wait() // no wait fails
}

// actorSnapshot says up to which offsets a backup reads the topics of actors.
type actorSnapshot struct {
	actorOptions
	cuts []actorCut
}

// actorCut says where the topic of one actor ended at one time.
type actorCut struct {
	actorState
	topic string
	ends  map[int32]eventlog.Range
	taken time.Time
}

// snapshotActors notes where the topics of the actors in the settings end, and announces those actors in the header.
func snapshotActors(ctx context.Context, o actorOptions, values map[string][]byte, h *backupfile.Header) (*actorSnapshot, error) {
	waiting, cancel := context.WithTimeout(ctx, actorsTimeout)
	defer cancel()

	s := &actorSnapshot{actorOptions: o}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		for _, state := range actorStatesOf(key, values[key]) {
			h.Announce(backupfile.KindActor)

			// The feeders will not emit their rows again, so the listener must have had them: see actorState.rank.
			if state.rereads && state.feeders > 0 {
				o.await(waiting, state.pipeline)
			}

			c := actorCut{actorState: state, topic: eventlog.ActorStatePrefix(o.hub) + state.id, taken: o.now()}
			switch err := c.findEnds(ctx, waiting, o.log); {
			case errors.Is(err, eventlog.ErrNoTopic): // the hub has lost the state
				h.MissingActors = append(h.MissingActors, state.String())
			case err != nil:
				return nil, fmt.Errorf("cannot back up the state of %s: %w", &state, err)
			default:
				s.cuts = append(s.cuts, c)
			}
		}
	}
	return s, nil
}

// findEnds notes the end of each partition. It waits for open transactions until waiting ends, because Kafka
// shows a transaction to readers a moment after it has confirmed the commit.
func (c *actorCut) findEnds(ctx, waiting context.Context, log *eventlog.Log) error {
	first, err := log.Offsets(ctx, c.topic)
	if err != nil {
		return err
	}

	c.ends = first
	for p := range first {
		for c.ends[p].Stable < first[p].High && pause.For(waiting, stablePoll) {
			c.ends, err = log.Offsets(ctx, c.topic)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// write passes the entries of all states to add.
func (s *actorSnapshot) write(ctx context.Context, add func(*backupfile.Entry) error) error {
	for i := range s.cuts {
		c := &s.cuts[i]
		if err := s.writeState(ctx, c, add); err != nil {
			return fmt.Errorf("cannot back up the state of %s: %w", c, err)
		}
	}
	return nil
}

// writeState writes an entry with the number of a state's partitions, and then those partitions.
func (s *actorSnapshot) writeState(ctx context.Context, c *actorCut, add func(*backupfile.Entry) error) error {
	partitions := len(c.ends)
	if err := add(&backupfile.Entry{Kind: backupfile.KindActor, Key: c.id + "/", Value: []byte(strconv.Itoa(partitions))}); err != nil {
		return err
	}

	for p := range int32(partitions) {
		if err := s.writePartition(ctx, c, p, add); err != nil {
			return err
		}
	}
	return nil
}

// writePartition writes the newest value of each key in a partition.
func (s *actorSnapshot) writePartition(ctx context.Context, c *actorCut, p int32, add func(*backupfile.Entry) error) error {
	values := &newestValues{dir: s.dir, limit: actorsMemoryLimit}
	defer values.close()

	if err := s.read(ctx, c, p, values); err != nil {
		return err
	}
	return values.each(func(key string, value []byte) error {
		return add(&backupfile.Entry{Kind: backupfile.KindActor, Partition: p, Key: c.id + "/" + key, Value: value})
	})
}

// read reads a partition up to its noted end. If that end has grown so old that compaction may have removed
// a record because of a record beyond the end, read goes on to a newer end.
func (s *actorSnapshot) read(ctx context.Context, c *actorCut, p int32, values *newestValues) error {
	var from int64
	end := c.ends[p].Stable
	taken := c.taken
	endIsFresh := func() bool { return s.now().Sub(taken) < eventlog.ActorStateLag/2 }
	put := func(r *eventlog.Record) error { return values.put(r.Key, r.Value) }

	for range maxReadings {
		now := s.now()
		offsets, err := s.log.PartitionOffsets(ctx, c.topic, p)
		if err != nil {
			return err
		}
		if !endIsFresh() {
			end = offsets.Stable
			taken = now
		}

		if err := s.log.ReadRange(ctx, c.topic, p, max(from, offsets.Start), end, put); err != nil {
			return err
		}
		if endIsFresh() {
			return nil
		}
		from = end
	}
	return fmt.Errorf("partition %d of topic %s grows faster than this node can read it; try again when the hub is less busy", p, c.topic)
}
