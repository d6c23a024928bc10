package queries

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
)

// pollPause lies between two polls, so that many changes cost few of them. The first change
// after a quiet time comes at once.
const pollPause = 50 * time.Millisecond

// getChanges asks the process that has the core of a partition what has changed there, for
// the live queries of the process that asks. The answer is a *changesFound.
type getChanges struct {
	Partition int32
	Follower  string         // the process that asks
	From      int64          // the position up to which it has all changes
	Queries   []*query.Query // that are followed
	Scan      *findRows      // rows to be read as well, as they are after the changes
	Wait      bool           // the answer may take until something changes
}

type changesFound struct {
	Next    int64 // the position that the changes lead to
	Missed  bool  // there were others, which are no longer known
	Changes []changedDocument
	Found   *foundRows // nil: there were more changes than an answer holds
	// Unreadable says why a stored twin can't be read.
	Unreadable string
}

// changedDocument has the rows that queries have of a document. There is none of one that
// is gone, or that no condition holds for.
type changedDocument struct {
	Key  string
	Next int64
	Rows []rowOfQuery
}

type rowOfQuery struct {
	Query int // in getChanges.Queries
	Row   []byte
}

// poll is a request for changes with its answer.
type poll struct {
	request getChanges
	queries []*LiveQuery // of the request
	joined  int          // liveFeed.joined then
	answer  *changesFound
}

func (f *liveFeed) newPoll(scan *findRows) *poll {
	f.mu.Lock()
	from := f.own.position
	f.mu.Unlock()
	p := &poll{joined: f.joined, request: getChanges{Partition: f.partition, Follower: f.live.name, From: from, Scan: scan}}
	for _, part := range f.parts {
		p.queries = append(p.queries, part.query)
		p.request.Queries = append(p.request.Queries, part.query.query)
	}
	return p
}

func (p *poll) ask(ctx context.Context, r *registry.Registry) error {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	answer, err := r.AskOwner(ctx, p.request.Partition, &p.request)
	if err != nil {
		return err
	}
	var ok bool
	if p.answer, ok = answer.(*changesFound); !ok {
		return fmt.Errorf("internal error: partition %d answered a live query with the unexpected type %T; check that all nodes run the same version%.0w", p.request.Partition, answer, device.ErrUnavailable)
	}
	return nil
}

// startPoll waits for changes in a goroutine. What it returns gets the poll once it is over.
func (f *liveFeed) startPoll(ctx context.Context) <-chan *poll {
	p, done := f.newPoll(nil), make(chan *poll, 1)
	p.request.Wait = true
	f.live.feedGroup.Go(func() {
		pause.For(ctx, pollPause)
		if err := p.ask(ctx, f.live.registry); err != nil {
			pause.For(ctx, feedRetryDelay)
		}
		done <- p
	})
	return done
}

// accept returns the changes of an answer. It is false when they are asked for again: there
// is no answer, a scan has brought them meanwhile, or a query has joined.
func (f *liveFeed) accept(p *poll) (b liveBatch, ok bool) {
	a := p.answer
	f.mu.Lock()
	defer f.mu.Unlock()
	if a == nil || !f.away || f.own.position != p.request.From || f.joined != p.joined {
		return b, false
	}
	f.own.position = max(f.own.position, a.Next)
	b = liveBatch{position: f.own.position, missed: a.Missed, rows: map[changedRow][]byte{}}
	for i := range a.Changes {
		c := &a.Changes[i]
		b.changes = append(b.changes, devices.Change{Key: c.Key, Next: c.Next})
		for _, r := range c.Rows {
			if r.Query >= 0 && r.Query < len(p.queries) {
				b.rows[changedRow{p.queries[r.Query], c.Key}] = r.Row
			}
		}
	}
	return b, true
}

// askOwner is do for a core in another process.
func (f *liveFeed) askOwner(ctx context.Context, scan *findRows) (b liveBatch, found scanned, err error) {
	p := f.newPoll(scan)
	if err := p.ask(ctx, f.live.registry); err != nil {
		return b, found, err
	}
	b, _ = f.accept(p)
	switch {
	case p.answer.Unreadable != "":
		found.unreadable = errors.New(p.answer.Unreadable)
	case p.answer.Found != nil:
		found.foundRows = *p.answer.Found
	default:
		b.partial = scan != nil
	}
	return b, found, nil
}
