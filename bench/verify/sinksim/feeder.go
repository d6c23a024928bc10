package sinksim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// A round has this many steps. Each step produces some rows, one twin patch and one message.
	steps       = 20
	rowsPerStep = 10
	feedTime    = 600 * time.Millisecond
	// messagesPerDevice leaves room for duplicates in a device's queue, which holds 50 messages.
	messagesPerDevice = 25
)

func deviceCount(rounds int) int { return max(2*partitions, (rounds+1)*steps/messagesPerDevice+1) }

// notes are the texts of the rows. Each needs another kind of escaping.
var notes = []string{"", "plain", "tab\tand\nnewline\r", `back\slash \N \.`, `"quotes" 'too'`, "größer 温度 🌡"}

// feeder produces the records of the input topic.
type feeder struct {
	appender *eventlog.Appender
	topic    string
	devices  []testDevice
	rng      *rand.Rand
	rows     int64
	actions  int
	failure  atomic.Pointer[error]
}

func newFeeder(log *eventlog.Log, topic string, devices []testDevice, seed uint64) (*feeder, error) {
	appender, err := log.NewAppender(eventlog.AppenderOptions{DeliveryTimeout: simhub.Timeout})
	return &feeder{appender: appender, topic: topic, devices: devices, rng: rand.New(rand.NewPCG(seed, 2))}, err
}

// feed produces the records of a round, and waits until the log has them.
func (f *feeder) feed(ctx context.Context, round int) error {
	for range steps {
		for range rowsPerStep {
			f.rows++
			note := notes[f.rng.IntN(len(notes))]
			if f.rng.IntN(100) == 0 {
				note = "rejected \x00"
			}
			f.send(ctx, f.rng.IntN(len(f.devices)), map[string]any{"target": "rows", "id": f.rows, "round": round, "v": f.rng.NormFloat64(), "note": note})
		}
		// Each patch sets a property of its own, so that a lost patch cannot hide a repeated one.
		f.actions++
		name := fmt.Sprint("a", f.actions)
		f.send(ctx, f.actions%len(f.devices), map[string]any{"target": "twins", "desired": map[string]bool{name: true}})
		f.send(ctx, f.actions%len(f.devices), map[string]any{"target": "commands", "message": name, "messageId": name})
		pause.For(ctx, feedTime/steps)
	}
	ctx, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	err := f.appender.Flush(ctx)
	if failure := f.failure.Load(); failure != nil {
		err = *failure
	}
	if err != nil {
		return fmt.Errorf("cannot produce to topic %s: %w", f.topic, err)
	}
	return nil
}

func (f *feeder) send(ctx context.Context, device int, members map[string]any) {
	id := f.devices[device].id
	members["deviceId"] = id
	value, _ := json.Marshal(members) // the members are plain values
	record := &eventlog.Record{Topic: f.topic, Partition: eventlog.Partition([]byte(id), partitions), Key: []byte(id), Value: value}
	f.appender.Append(ctx, record, func(_ *eventlog.Record, err error) {
		if err != nil {
			f.failure.CompareAndSwap(nil, &err)
		}
	})
}
