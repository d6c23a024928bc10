package edgesim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// errStuck means that all processes run and the link is up, but messages do not arrive.
var errStuck = errors.New("the children's messages stopped arriving at the hub")

// arrivals is what has been read from the hub's topics.
type arrivals struct {
	events map[string][]event // by device, in the order of the topic
	rows   map[windowKey]row  // the newest row of each window

	next map[topicPartition]int64
}

type topicPartition struct {
	topic     string
	partition int32
}

type event struct {
	Seq     int
	created time.Time // zero if the header is missing
}

type windowKey struct {
	device string
	end    int64 // Unix milliseconds
}

type row struct{ N, Total int }

// read adds the records that were committed since the last call.
func (r *run) read(ctx context.Context) error {
	a := &r.arrived
	if a.next == nil {
		a.events, a.rows, a.next = map[string][]event{}, map[windowKey]row{}, map[topicPartition]int64{}
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for topic, add := range map[string]func(*eventlog.Record) error{eventlog.NamesOf(r.hub.Name).Events: a.addEvent, r.results(): a.addRow} {
		ranges, err := r.log.Offsets(ctx, topic)
		if err != nil {
			return err
		}
		for partition, offsets := range ranges {
			at := topicPartition{topic, partition}
			err := r.log.ReadRange(ctx, topic, partition, max(offsets.Start, a.next[at]), offsets.Stable, func(record *eventlog.Record) error {
				a.next[at] = record.Offset + 1
				return add(record)
			})
			if err != nil {
				return fmt.Errorf("cannot read topic %s: %w", topic, err)
			}
		}
	}
	return nil
}

func (a *arrivals) addEvent(record *eventlog.Record) error {
	e := event{Seq: -1} // a body that is not ours counts as a message that nobody sent
	for _, h := range record.Headers {
		switch value := string(h.Value); h.Key {
		case "iothub-message-source":
			if value != "Telemetry" {
				return nil
			}
		case "iothub-creation-time-utc":
			e.created, _ = time.Parse(time.RFC3339Nano, value)
		}
	}
	_ = json.Unmarshal(record.Value, &e)
	a.events[string(record.Key)] = append(a.events[string(record.Key)], e)
	return nil
}

func (a *arrivals) addRow(record *eventlog.Record) error {
	var value struct {
		DeviceID  string
		WindowEnd time.Time
		N, Total  float64
	}
	if err := json.Unmarshal(record.Value, &value); err != nil {
		return err
	}
	a.rows[windowKey{value.DeviceID, value.WindowEnd.UnixMilli()}] = row{int(value.N), int(value.Total)}
	return nil
}

// reached reports whether each child's newest event has at least the given sequence number.
func (r *run) reached(seqs []int) bool {
	for i, c := range r.children {
		if events := r.arrived.events[c.id]; seqs[i] >= 0 && (len(events) == 0 || events[len(events)-1].Seq < seqs[i]) {
			return false
		}
	}
	return true
}

// awaitDelivery waits until a new message of each child is in the hub's events.
func (r *run) awaitDelivery(ctx context.Context) error {
	seqs := make([]int, len(r.children))
	for i, c := range r.children {
		seqs[i] = c.next()
	}
	return r.await(ctx, simhub.Timeout, func() bool { return r.reached(seqs) })
}

// await reads the hub's topics until a condition holds. It returns errStuck after the timeout.
func (r *run) await(ctx context.Context, timeout time.Duration, holds func() bool) error {
	for deadline := time.Now().Add(timeout); ; pause.For(ctx, 200*time.Millisecond) {
		err := r.read(ctx) // fails while a node with the embedded log is starting
		switch failure := r.failure(ctx); {
		case failure != nil:
			return failure
		case err == nil && holds():
			return nil
		case time.Now().Before(deadline):
		case err != nil:
			return err
		default:
			return fmt.Errorf("%w for %s", errStuck, timeout)
		}
	}
}

// judge waits for the last messages and windows, and compares them with what the children have sent.
func (r *run) judge(ctx context.Context, v *Verdict) error {
	last := make([]int, len(r.children))
	sent := map[string][]message{}
	for i, c := range r.children {
		last[i], sent[c.id] = c.lastAcknowledged(), c.messages
	}
	err := r.await(ctx, simhub.Timeout/2, func() bool { return r.reached(last) && len(wrongWindows(&r.arrived)) == 0 })
	if err != nil && !errors.Is(err, errStuck) { // the verdict says what is missing
		return err
	}
	v.judge(sent, &r.arrived)
	return nil
}
