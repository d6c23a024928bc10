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
	// patience bounds the waits of Await, and those of snapshotActors. In silence, a row with an event time waits for
	// the setting late, which is 5 s by default.
	patience      = 10 * time.Second
	parallelWaits = 16
	stablePoll    = 20 * time.Millisecond

	// maxReadings ends the backup of a partition that is written about as fast as it can be read.
	maxReadings = 8
	memoryLimit = 16 << 20
)

// actorOptions are what a backup needs of its node. All are required.
type actorOptions struct {
	Hub string
	Log *eventlog.Log
	Dir string // for temporary files
	Now func() time.Time
	// Await returns when a pipeline's actors have handled the input that is in the log, or when ctx ends.
	Await func(context.Context, *pipelines.Definition)
}

// awaitActors gives the actors in the settings a few seconds to handle the input that is in the log.
func awaitActors(ctx context.Context, o actorOptions, settings map[string][]byte) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var waits errgroup.Group
	waits.SetLimit(parallelWaits)
	for key, value := range settings {
		if d := definitionOf(key, value); d != nil {
			waits.Go(func() error {
				o.Await(ctx, d)
				return nil
			})
		}
	}
	_ = waits.Wait() // no wait fails
}

// actorSnapshot says up to which offsets a backup reads the topics of actors.
type actorSnapshot struct {
	o    actorOptions
	cuts []cut
}

type cut struct {
	state
	topic string
	ends  map[int32]eventlog.Range
	taken time.Time
}

// snapshotActors notes where the topics of the actors in the settings end, and tells the header about those actors.
func snapshotActors(ctx context.Context, o actorOptions, settings map[string][]byte, h *backupfile.Header) (*actorSnapshot, error) {
	brief, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	s := &actorSnapshot{o: o}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		for _, st := range statesOf(key, settings[key]) {
			if h.Announce(backupfile.KindActor); st.rereads && st.feeders > 0 {
				o.Await(brief, st.pipeline)
			}
			c := cut{state: st, topic: eventlog.ActorStatePrefix(o.Hub) + st.id, taken: o.Now()}
			switch err := c.findEnds(ctx, brief, o.Log); {
			case errors.Is(err, eventlog.ErrNoTopic):
				h.MissingActors = append(h.MissingActors, st.String())
			case err != nil:
				return nil, fmt.Errorf("cannot back up the state of %s: %w", &st, err)
			default:
				s.cuts = append(s.cuts, c)
			}
		}
	}
	return s, nil
}

// findEnds waits for open transactions while brief lasts, because Kafka shows a transaction to readers a
// moment after it has confirmed the commit.
func (c *cut) findEnds(ctx, brief context.Context, log *eventlog.Log) (err error) {
	c.ends, err = log.Offsets(ctx, c.topic)
	for p, first := range c.ends {
		for err == nil && c.ends[p].Stable < first.High && pause.For(brief, stablePoll) {
			c.ends, err = log.Offsets(ctx, c.topic)
		}
	}
	return err
}

// Write passes all entries to add. Each state begins with an entry that has the number of its partitions.
func (s *actorSnapshot) Write(ctx context.Context, add func(*backupfile.Entry) error) error {
	for i := range s.cuts {
		c := &s.cuts[i]
		err := add(&backupfile.Entry{Kind: backupfile.KindActor, Key: c.id + "/", Value: []byte(strconv.Itoa(len(c.ends)))})
		for p := int32(0); int(p) < len(c.ends) && err == nil; p++ {
			values := &newest{dir: s.o.Dir, limit: memoryLimit}
			if err = s.read(ctx, c, p, values); err == nil {
				err = values.each(func(key string, value []byte) error {
					return add(&backupfile.Entry{Kind: backupfile.KindActor, Partition: p, Key: c.id + "/" + key, Value: value})
				})
			}
			values.close()
		}
		if err != nil {
			return fmt.Errorf("cannot back up the state of %s: %w", c, err)
		}
	}
	return nil
}

// read reads a partition up to its noted end. If that end has grown so old that compaction may have removed
// a record because of a record beyond the end, read goes on to a newer end.
func (s *actorSnapshot) read(ctx context.Context, c *cut, p int32, values *newest) error {
	from, to, taken := int64(0), c.ends[p].Stable, c.taken
	fresh := func() bool { return s.o.Now().Sub(taken) < eventlog.ActorStateLag/2 }
	for range maxReadings {
		now := s.o.Now()
		there, err := s.o.Log.PartitionOffsets(ctx, c.topic, p)
		if err != nil {
			return err
		}
		if !fresh() {
			to, taken = there.Stable, now
		}
		err = s.o.Log.ReadRange(ctx, c.topic, p, max(from, there.Start), to, func(r *eventlog.Record) error { return values.put(r.Key, r.Value) })
		if err != nil || fresh() {
			return err
		}
		from = to
	}
	return fmt.Errorf("partition %d of topic %s grows faster than this node can read it; try again when the hub is less busy", p, c.topic)
}
