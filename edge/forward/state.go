package forward

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/persistence/eventlog"
)

// state is what the forwarder keeps on disk. Positions and counters are saved together, so each
// saved state accounts for every message before the End of its queue exactly once.
type state struct {
	Queues    [Priorities + 1]position `json:"queues"`             // by priority, and then that of DroppedTopic
	Previous  edgebatch.ID             `json:"previous,omitempty"` // the last batch that the hub has answered
	Batch     *pending                 `json:"batch,omitempty"`
	Delivered int64                    `json:"delivered"`
	Dropped   map[string]int64         `json:"dropped"` // by reason
}

// position says which records of a topic wait.
type position struct {
	Topic    string `json:"topic"`    // the topic's ID
	Next     int64  `json:"next"`     // earlier records are delivered, dropped or in the pending batch
	End      int64  `json:"end"`      // later records have not been counted yet
	Messages int64  `json:"messages"` // from Next to End
	Bytes    int64  `json:"bytes"`    // their Size
	// Last identifies the last record before End.
	Last eventlog.Mark `json:"last,omitzero"`
}

// pending is the batch that the hub has not answered yet, with all that is needed to build the same
// batch again.
type pending struct {
	ID       edgebatch.ID `json:"id"`
	Priority int          `json:"priority"`
	From     int64        `json:"from"`
	To       int64        `json:"to"` // exclusive
	Messages int64        `json:"messages"`
	Bytes    int64        `json:"bytes"`
	// Expired lists the messages from From to To that are not in the batch: for each TTL in seconds,
	// those with that TTL up to an offset.
	Expired map[int64]int64 `json:"expired,omitempty"`
	// Correction is added to the time of acceptance, in milliseconds.
	Correction int64 `json:"correction,omitempty"`
	// Copied means that the batch is in a file, and that its records may have been deleted.
	Copied bool `json:"copied,omitempty"`
}

// queue is a topic of the store.
type queue struct {
	*position
	topic   string
	tail    *eventlog.Tail   // at End
	cursor  *eventlog.Cursor // at Next
	start   int64            // the records before this offset are deleted
	expires time.Time        // when to look for expired messages again; zero: at the next sweep
}

// attach opens the topics, and makes the state agree with them.
//
// The two disagree only if files of the data directory were restored or copied at different moments.
// Then all that a topic still has is sent, because a duplicate is better than a loss.
func (f *Forwarder) attach(ctx context.Context) error {
	f.detach()
	specs := make([]eventlog.TopicSpec, len(f.queues))
	for i := range f.queues {
		specs[i] = eventlog.EdgeStoreTopic(f.queues[i].topic)
	}
	if err := f.o.Log.EnsureTopics(ctx, specs...); err != nil {
		return err
	}
	for i := range f.queues {
		q := &f.queues[i]
		info, err := f.o.Log.Topic(ctx, q.topic)
		if err != nil {
			return err
		}
		ranges, err := f.o.Log.Offsets(ctx, q.topic)
		if err != nil {
			return err
		}
		r, id := ranges[0], hex.EncodeToString(info.ID[:])
		var setBack bool
		if id == q.Topic && q.Last != (eventlog.Mark{}) {
			if _, setBack, err = f.o.Log.Retrace(ctx, info, 0, eventlog.Trail{Marks: []eventlog.Mark{q.Last}, Next: q.End}); err != nil {
				return err
			}
		}
		if setBack || id != q.Topic || f.needed(i) < r.Start || q.End > r.High {
			if q.End > 0 {
				f.o.Logger.Warn("the record of forwarded messages does not match the log; all stored messages are sent, and the hub may get some twice", "topic", q.topic)
			}
			*q.position = position{Topic: id, Next: r.Start, End: r.Start}
			if b := f.state.Batch; b != nil && b.Priority == i && !b.Copied {
				f.state.Previous, f.state.Batch = b.ID, nil
			}
		}
		q.start, q.expires = r.Start, time.Time{}
		q.tail, q.cursor = f.o.Log.NewTail(info, 0, q.End), f.o.Log.NewCursor(q.topic, 0, q.Next)
		if f.needed(i) > q.start {
			f.planTidy()
		}
	}
	f.attached = true
	return nil
}

func (f *Forwarder) detach() {
	f.attached = false
	for i := range f.queues {
		if q := &f.queues[i]; q.tail != nil {
			q.tail.Close()
			q.cursor.Close()
			q.tail, q.cursor = nil, nil
		}
	}
}

// needed returns the offset of the oldest record of a queue that must not be deleted.
func (f *Forwarder) needed(queue int) int64 {
	if b := f.state.Batch; b != nil && b.Priority == queue && !b.Copied {
		return b.From
	}
	return f.queues[queue].Next
}

// save writes the state if the state has changed.
func (f *Forwarder) save() error {
	if !f.unsaved {
		return nil
	}
	if err := f.file.save(&f.state); err != nil {
		return fmt.Errorf("cannot record which messages were forwarded: %w", err)
	}
	f.unsaved, f.mustSave, f.counted = false, false, 0
	return nil
}

// planTidy makes sure that tidy runs soon.
func (f *Forwarder) planTidy() {
	if f.tidyAt.IsZero() {
		f.tidyAt = time.Now().Add(f.o.TidyAfter)
	}
}

// tidy deletes the records that are delivered or dropped. Its failure must not stop the forwarder,
// because sending is what frees a full disk.
func (f *Forwarder) tidy(ctx context.Context) {
	f.tidyAt, f.garbage = time.Time{}, 0
	if err := errors.Join(f.copyBatch(ctx), f.deleteRecords(ctx)); err != nil && ctx.Err() == nil {
		f.warn("cannot delete forwarded or dropped messages from the disk yet", err)
		f.planTidy()
	}
}

func (f *Forwarder) deleteRecords(ctx context.Context) error {
	if err := f.save(); err != nil {
		return err
	}
	for i := range f.queues {
		if q, before := &f.queues[i], f.needed(i); before > q.start {
			if err := f.o.Log.DeleteRecords(ctx, q.topic, 0, before); err != nil {
				return err
			}
			q.start = before
		}
	}
	if b := f.state.Batch; b == nil || !b.Copied {
		if err := os.Remove(f.batchPath()); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
