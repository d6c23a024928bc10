package actorsim

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// readTopic visits the committed records that the test has not read yet.
func (r *run) readTopic(ctx context.Context, topic string, visit func(int32, *eventlog.Record) error) error {
	ends, err := r.log.Stable(ctx, topic)
	for p, end := range ends {
		at := place{topic, p}
		if end <= r.next[at] {
			continue
		}
		err := r.log.ScanRange(ctx, topic, p, r.next[at], end, func(record *eventlog.Record) error {
			r.next[at] = record.Offset + 1
			return visit(p, record)
		})
		if err != nil {
			return err
		}
		r.next[at] = end
	}
	return err
}

// read brings the ledgers up to date. The messages come last, so that each row's message is among them.
func (r *run) read(ctx context.Context) error {
	for _, p := range r.pipelines {
		err := r.readTopic(ctx, r.topic(p), func(_ int32, record *eventlog.Record) error {
			var emitted Row
			err := json.Unmarshal(record.Value, &emitted)
			if err == nil {
				p.ledger.add(&emitted)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return r.readTopic(ctx, eventlog.NamesOf(r.hub.Name).DeviceLog, func(partition int32, record *eventlog.Record) error {
		if string(eventlog.HeaderValue(record, device.HeaderKind)) != device.KindTelemetry {
			return nil
		}
		var m struct{ ID string }
		if err := json.Unmarshal(record.Value, &m); err != nil {
			return err
		}
		r.verdict.Messages++
		r.messages[partition] = append(r.messages[partition], record.Offset)
		for _, p := range r.pipelines {
			p.ledger.expect(string(record.Key), m.ID)
		}
		return nil
	})
}

// awaitBeats waits until every actor has had a beat whose time is after the call.
func (r *run) awaitBeats(ctx context.Context) error { return r.awaitBeatsAfter(ctx, time.Now()) }

func (r *run) awaitBeatsAfter(ctx context.Context, t time.Time) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		if err := r.read(ctx); err != nil {
			return true, err
		}
		if !r.verdict.Passed() {
			return false, errFound
		}
		for _, p := range r.pipelines {
			if owner := p.ledger.behind(t.UnixMilli()); owner != "" {
				return true, fmt.Errorf("in pipeline %s, the periodic timer of %s has stopped firing", p.name, owner)
			}
		}
		return false, nil
	})
}

// judge waits for the timers of the last messages, and for the timers that their rows set at the sites. It
// then makes all checks.
func (r *run) judge(ctx context.Context) error {
	if err := r.read(ctx); err != nil {
		return err
	}
	for known := -1; known != r.verdict.Messages; { // a node may still have been writing a message
		known = r.verdict.Messages
		if err := r.awaitBeatsAfter(ctx, time.Now().Add(2*maxDelay)); err != nil {
			return err
		}
	}
	r.check()
	return nil
}

func (r *run) check() {
	for _, d := range r.devices {
		if v, stored := &r.verdict, r.pipelines[0].ledger.account(d.name).inputs; int64(stored) < d.acknowledged.Load() {
			v.Note(&v.Lost, "the log had %d messages of %s, but the hub acknowledged %d", stored, d.name, d.acknowledged.Load())
		}
	}
	for _, p := range r.pipelines {
		p.ledger.check()
	}
}
