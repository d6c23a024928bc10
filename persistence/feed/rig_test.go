package feed

import (
	"context"
	"log/slog"
	"strconv"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/recovery"
)

// rig writes partition 0 of a hub's events topic as the partition's core does, and remembers the
// events that readers must get.
type rig struct {
	t      *testing.T
	ctx    context.Context
	server logserver.Server
	log    *eventlog.Log
	topics eventlog.TopicNames
	term   *eventlog.Term
	feed   *Feed

	numbering *eventlog.Numbering // nil: the rig writes as a build without sequence numbers
	events    []event
}

type event struct{ offset, number int64 }

const rigCore = "hub.d.0"

func newRig(t *testing.T, readBytes int64) *rig {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	r := &rig{t: t, ctx: ctx, topics: eventlog.NamesOf("hub")}
	r.log, r.server = logtest.Start(t, logtest.Options{ReadBytes: readBytes})
	r.must(r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: r.topics.Events, Partitions: 1}, eventlog.TopicSpec{Name: r.topics.Checkpoints, Partitions: 1}))
	var err error
	r.term, err = r.log.NewTerm(ctx, rigCore, eventlog.TermOptions{})
	r.must(err)
	t.Cleanup(r.term.Close)
	r.feed = New(r.log, r.topics, func(int32) string { return rigCore }, slog.New(slog.DiscardHandler))
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) bounds() eventlog.Range {
	r.t.Helper()
	b, err := r.feed.bounds(r.ctx, 0)
	r.must(err)
	return b
}

// beginNumbering makes later commits those of a build with sequence numbers.
func (r *rig) beginNumbering() {
	end := r.bounds().High
	r.numbering = &eventlog.Numbering{From: end, First: end, Next: end}
	if len(r.events) > 0 {
		r.numbering.First = r.events[len(r.events)-1].number + 1
		r.numbering.Next = r.numbering.First
	}
}

// commit writes one record for each letter: 'e' is an event, and '-' is a record that readers do not
// get once the numbering has begun.
func (r *rig) commit(letters string) {
	r.t.Helper()
	records := make([]eventlog.Record, len(letters))
	for i, letter := range letters {
		records[i] = eventlog.Record{Topic: r.topics.Events, Value: make([]byte, 100)}
		if r.numbering != nil && letter == 'e' {
			records[i].Headers = []eventlog.Header{{Key: eventlog.HeaderSequenceNumber, Value: strconv.AppendInt(nil, r.numbering.Next, 10)}}
			r.numbering.Next++
		}
	}
	checkpoint := recovery.AppendCheckpoint(nil, &recovery.Checkpoint{Core: rigCore, Events: r.numbering})
	records = append(records, eventlog.Record{Topic: r.topics.Checkpoints, Key: []byte(rigCore), Value: checkpoint})
	r.must(r.term.Commit(r.ctx, records))
	for _, record := range records[:len(letters)] {
		if r.numbering == nil {
			r.events = append(r.events, event{record.Offset, record.Offset})
		} else if len(record.Headers) > 0 {
			number, err := strconv.ParseInt(string(record.Headers[0].Value), 10, 64)
			r.must(err)
			r.events = append(r.events, event{record.Offset, number})
		}
	}
}

// noteGap starts or extends a gap for the next checkpoint.
func (r *rig) noteGap() { r.numbering = r.numbering.WithGap(r.bounds()) }

// read returns the first n events from an offset on.
func (r *rig) read(from int64, n int) (got []event) {
	ctx, stop := context.WithCancel(r.ctx)
	defer stop()
	err := r.feed.Read(ctx, 0, from, func(record *eventlog.Record, number int64, _ Newest) bool {
		if got = append(got, event{record.Offset, number}); len(got) == n {
			stop()
		}
		return true
	}, nil)
	if len(got) < n {
		r.t.Errorf("read %d of %d events from offset %d: %v", len(got), n, from, err)
	}
	return got
}
