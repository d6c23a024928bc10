package sinks

import (
	"context"
	"errors"

	"github.com/gemello/gemello/persistence/eventlog"
)

// A Rewinder is a Resumer whose stored position can move back after the log was set back.
type Rewinder interface {
	Resumer
	// Trail returns the Batch.Trail that Open found with the position. A writer whose position is in
	// the log need not store trails, and returns the zero value.
	Trail() eventlog.Trail
	// Rewind stores a position, and forgets what the writer knows about later offsets. The worker calls
	// Rewind before the first Write.
	Rewind(ctx context.Context, offset int64, trail eventlog.Trail) error
}

// errInterrupted discards a batch that may come from a log that was set back.
var errInterrupted = errors.New("the connection to the log was interrupted")

// read returns the next batch, and adds the batch to the trail.
func (p *partition) read(ctx context.Context) (Batch, error) {
	b, err := p.tail.Read(ctx, p.w.limits.Records, p.w.limits.Bytes)
	if err != nil {
		return Batch{}, err
	}
	if p.tail.Interruptions() != p.checked {
		return Batch{}, errInterrupted
	}
	trail := p.trail.After(&b)
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.trail = trail
	return Batch{From: b.First, Next: b.Next, Records: b.Records, Trail: trail}, nil
}

// retrace compares the trail with the log, and drops the records that were fetched before.
func (p *partition) retrace(ctx context.Context) (trail eventlog.Trail, setBack bool, err error) {
	p.tail.Close()
	p.tail.MoveTo(p.written)
	interruptions := p.tail.Interruptions()
	if trail, setBack, err = p.w.o.Log.Retrace(ctx, p.topic, p.number, p.trail); err == nil {
		p.checked = interruptions
	}
	if setBack {
		p.closeWriter()
	}
	return trail, setBack, err
}

// place moves the partition to where a new writer continues. own and ownSetBack are the result of retrace.
//
// The worker's own position is in memory or in the consumer group, and a Resumer has a second position.
// Either can be ahead of a log that was set back. The Resumer's trail decides if there is one, because
// another node may have moved that position.
func (p *partition) place(ctx context.Context, own eventlog.Trail, ownSetBack bool) error {
	log, delivered := p.w.o.Log, p.setOpen(true)
	at, trail, setBack, limit := delivered, own, ownSetBack, own.Next
	if r, ok := p.writer.(Resumer); ok {
		if stored, found := r.Resume(); found {
			at = stored
		}
	}
	rewinder, rewinds := p.writer.(Rewinder)
	if rewinds && len(rewinder.Trail().Marks) > 0 {
		stored := rewinder.Trail()
		var err error
		if trail, setBack, err = log.Retrace(ctx, p.topic, p.number, stored); err != nil {
			return err
		}
		// A consumer group that went back with the log knows of records that need no repeat.
		if limit = trail.Next; own.Setbacks == stored.Setbacks && own.Next <= stored.Next {
			limit = max(limit, min(delivered, own.Next))
		}
	}
	if setBack {
		at = min(at, limit)
	}
	if at > trail.Next { // the sink is new, or its position was stored without a trail
		r, err := log.PartitionOffsets(ctx, p.topic.Name, p.number)
		if err != nil {
			return err
		}
		if was := at; at > r.High {
			if err := p.w.requireTopic(ctx, p.topic); err != nil {
				return err
			}
			if at, setBack = delivered, true; at > r.High {
				at = r.Start
			}
			trail = eventlog.Trail{Setbacks: trail.Setbacks}
			log.ReportSetback(eventlog.Setback{Topic: p.topic.Name, Partition: p.number, Was: was, Next: at})
		}
		if trail, err = log.ExtendTrail(ctx, p.topic.Name, p.number, trail, min(at, r.Stable)); err != nil {
			return err
		}
	}
	if setBack && rewinds {
		ctx, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
		defer cancel()
		if err := rewinder.Rewind(ctx, at, trail); err != nil {
			return writeError{err}
		}
	}
	p.written = at
	p.resumeAt(at)
	p.setTrail(trail, setBack || ownSetBack)
	return nil
}

// setTrail replaces the trail. After a setback, it forgets what is known about the offsets of lost records.
func (p *partition) setTrail(trail eventlog.Trail, setBack bool) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.trail = trail; !setBack {
		return
	}
	p.reached, p.leftOut, p.uncounted, p.lostFrom, p.lostTo = p.delivered, nil, 0, 0, 0
	p.fingerprintsFrom = min(p.fingerprintsFrom, trail.Next)
	p.w.wakeUp()
}

// Fingerprint returns a word that an ID must include if the ID is made of the record's offset. The word
// is empty for a record that a release without fingerprints may have delivered, so that the record
// keeps its ID.
func (p *Partition) Fingerprint(r *Record) string {
	if p.fingerprinted == nil || !p.fingerprinted(r.Offset) {
		return ""
	}
	return eventlog.MarkOf(r).Fingerprint()
}

func (p *partition) fingerprinted(offset int64) bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	return offset >= p.fingerprintsFrom
}
