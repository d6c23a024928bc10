package host

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

const (
	// claimWithin is how long after a fence its cause should show in the checkpoints.
	claimWithin = 2 * time.Second
	// answerWithin is how old the last commit of an owner may be that answers requests. Other
	// processes wait as long before they take the partition.
	answerWithin = 2 * time.Second
)

// errMoved: another process has the partition by now, or is about to.
var errMoved = errors.New("another node has taken over the partition, so this node stops processing the partition")

// claim tells all processes that the partition is this one's: it commits the newest
// checkpoint again, under the name of this process, and so on every Heartbeat until end is
// called. Recovery can take longer than others wait for a sign of life.
func (t *term) claim(ctx context.Context, newest *recovery.Checkpoint) (end func() error, err error) {
	c, err := t.claimed(ctx, newest)
	if err != nil {
		return nil, err
	}
	commit := func() error {
		now := t.group.Clocks()
		record := []eventlog.Row{{
			Topic: t.group.Topics.Checkpoints, Partition: t.Book(),
			Key: []byte(t.Name), Value: recovery.AppendCheckpoint(nil, c), Timestamp: now.Stamp,
		}}
		err := t.producer.CommitParts(ctx, func() []eventlog.Row {
			part := record
			record = nil
			return part
		})
		if err != nil {
			return fmt.Errorf("this node cannot take ownership of partition %d: %w", t.Partition, err)
		}
		t.signed.Store(&now.At)
		return nil
	}
	if err := commit(); err != nil {
		return nil, err
	}
	quit, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		tick := time.NewTicker(t.group.Heartbeat)
		defer tick.Stop()
		for {
			select {
			case <-quit:
				ended <- nil
				return
			case <-tick.C:
				if err := commit(); err != nil {
					t.producer.Close() // recovery is for nothing
					ended <- err
					return
				}
			}
		}
	}()
	return func() error {
		close(quit)
		return <-ended
	}, nil
}

// claimed returns the checkpoint of a claim; a partition that nobody has had begins where
// its log does.
func (t *term) claimed(ctx context.Context, newest *recovery.Checkpoint) (*recovery.Checkpoint, error) {
	if newest != nil {
		c := *newest
		c.Node, c.Released = t.group.Life, false
		return &c, nil
	}
	offsets, err := t.group.Log.PartitionOffsets(ctx, t.Source, t.Partition)
	if err != nil {
		return nil, err
	}
	start, unset := offsets.Start, int64(windows.Unset)
	return &recovery.Checkpoint{
		Core: t.Name, Node: t.group.Life, WrittenAt: t.group.Clocks().Stamp.UnixMilli(),
		Offset: start, Arrival: unset, Watermark: unset, JournalOffset: t.journalNext,
		RewindOffset: start, RewindArrival: unset, RewindWatermark: unset,
	}, nil
}

// MayAnswer reports whether this process may speak for the core's partition: others take it
// when nothing was committed for as long.
func (h *Host) MayAnswer() bool {
	if h.group.Owners == nil || h.Kind != KindDevices {
		return true
	}
	at := h.signed.Load()
	return at != nil && h.group.Now().Sub(*at) < answerWithin
}
