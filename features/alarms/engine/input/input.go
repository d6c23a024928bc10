package input

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	// pollInterval is the least time between two fetches at the end of the log. Waking up costs more than
	// evaluating a message, so each wake-up should bring many messages.
	pollInterval = 30 * time.Millisecond
	// failedPollDelay is the pause after a fetch that failed for all topics.
	failedPollDelay = 200 * time.Millisecond
)

// Options configure an [Input]. All fields are required.
type Options struct {
	Log *eventlog.Log
	// BufferBytes is about how much is fetched ahead. Beyond it, each partition may hold one fetch.
	BufferBytes int
	// Partitions is the usual number of partitions of a topic, by which the buffer is divided.
	Partitions int
	// Now returns the log's time.
	Now func() windows.Tick
	// OnGap is called when a source goes on after records that it could not read.
	OnGap func(*Source, Gap)
}

// Gap describes records that the log lost before they were read.
type Gap struct {
	Records int64  // how many offsets were skipped; 0 if that is unknown
	Cause   string // in words for users
}

// Input fetches the records of its sources. One goroutine uses an input and its sources.
type Input struct {
	o              Options
	reader         *eventlog.Reader
	partitionBytes int // of one fetch
	sources        map[string]*Source
	buffered       int // bytes in the queues of all partitions

	fetched chan []eventlog.Batch
	stop    context.CancelFunc
	fetcher sync.WaitGroup
}

// New returns an input without sources. The caller must close it.
func New(o Options) (*Input, error) {
	in := &Input{
		o: o, partitionBytes: min(max(o.BufferBytes/o.Partitions/4, 32<<10), 512<<10),
		sources: map[string]*Source{}, fetched: make(chan []eventlog.Batch),
	}
	var err error
	in.reader, err = o.Log.NewReader(eventlog.ReaderOptions{
		MaxBytes: int32(max(o.BufferBytes/4, in.partitionBytes)), MaxPartitionBytes: int32(in.partitionBytes), Packed: true,
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the topics of alarm rules: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	in.stop = stop
	in.fetcher.Go(func() { in.fetch(ctx) })
	return in, nil
}

// Close stops fetching.
func (in *Input) Close() {
	in.stop()
	in.fetcher.Wait()
	in.reader.Close()
}

func (in *Input) fetch(ctx context.Context) {
	for ctx.Err() == nil {
		batches, err := in.reader.Poll(ctx)
		polled := time.Now()
		if len(batches) > 0 {
			behind := slices.ContainsFunc(batches, func(b eventlog.Batch) bool { return b.Next < b.Stable })
			select {
			case in.fetched <- batches:
			case <-ctx.Done():
			}
			if !behind {
				pause.For(ctx, pollInterval-time.Since(polled))
			}
		} else if err != nil {
			pause.For(ctx, failedPollDelay) // the probes of the sources report that the log is away
		}
	}
}

// Fetched returns the channel on which records arrive. Pass what it delivers to [Input.Accept].
func (in *Input) Fetched() <-chan []eventlog.Batch { return in.fetched }

// Accept gives fetched records to their sources.
func (in *Input) Accept(batches []eventlog.Batch) {
	for i := range batches {
		if s := in.sources[batches[i].Topic]; s != nil {
			s.accept(&batches[i])
		}
	}
}

// Add returns a new source, which reads a topic from a position once it was refreshed.
func (in *Input) Add(topic string, at Position) *Source {
	s := &Source{in: in, topic: topic, id: at.TopicID, watermark: at.Watermark, stale: true, rest: Beginning}
	if at.AtEnd {
		s.rest = end
	}
	for p, offset := range at.Offsets {
		s.addLane(offset)
		s.lanes[p].trail = at.Trails[int32(p)]
	}
	in.sources[topic] = s
	return s
}

// Remove stops reading a source.
func (in *Input) Remove(s *Source) {
	s.dropLanes()
	delete(in.sources, s.topic)
}
