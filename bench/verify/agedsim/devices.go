package agedsim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	partitions = 4
	// nappingPartition gets a burst of messages after each nap. sleepingPartition gets a burst at the
	// start of the run, and another after the last incident.
	nappingPartition, sleepingPartition = 2, 3

	nap       = 2*retention + hop
	burst     = 3           // acknowledged messages
	meanPause = time.Second // between two messages of a device
	sites     = 3
	tags      = 30 // so that a device often repeats a tag only after the retention
	maxDelay  = 2 * retention
)

// message is the body of a message, and what the device log says about the message.
type message struct {
	ID    string `json:"id"`
	Site  string `json:"site"`
	Tag   int    `json:"tag"`
	V     int64  `json:"v"`
	Meter int64  `json:"meter"` // the sum of the device's values so far
	Delay int    `json:"delay"` // in seconds; only the query with GRACE reads it

	// Only the pipelines with repair read these members. The time of Old is also the message's creation time.
	Plant  string  `json:"plant"`
	Gain   int64   `json:"gain"` // multiplies the energy; always 1, unless a wrong driver reads it
	Old    reading `json:"old"`
	Recent reading `json:"recent,omitzero"`

	device    string
	zone      string // from the device's twin
	at        time.Time
	partition int32
	offset    int64
}

func siteName(i int) string { return fmt.Sprint("site-", i) }

type sensor struct {
	name         string
	partition    int32
	client       *simhub.Device
	random       *rand.Rand
	sent, meter  int64
	acknowledged atomic.Int64
}

// createDevices creates the devices. The first device is always busy.
func (r *run) createDevices(ctx context.Context) (err error) {
	number := uint64(0)
	for _, partition := range []int32{0, 0, 1, nappingPartition, sleepingPartition} {
		s := &sensor{partition: partition}
		for s.name == "" || eventlog.Partition([]byte(s.name), partitions) != partition {
			number++
			s.name = fmt.Sprint("device-", number)
		}
		s.random = rand.New(rand.NewPCG(r.o.Seed, number))
		s.client, err = r.hub.CreateDevice(ctx, s.name)
		if err != nil {
			return err
		}
		if err := r.changeZone(ctx, s); err != nil {
			return err
		}
		r.devices = append(r.devices, s)
	}
	return nil
}

// changeZone writes the number of the round into a device's twin.
func (r *run) changeZone(ctx context.Context, s *sensor) error {
	patch := object{"properties": object{"desired": object{"zone": fmt.Sprint("zone-", r.verdict.Rounds)}}}
	return r.hub.Call(ctx, http.MethodPatch, "/twins/"+s.name, nil, patch, nil)
}

// live sends messages in the rhythm of the device's partition. A quiet device disconnects, because its
// reconnection after an incident would write to the partition.
func (s *sensor) live(ctx context.Context, wake <-chan struct{}) {
	switch s.partition {
	case nappingPartition:
		for ctx.Err() == nil {
			s.sendBurst(ctx)
			pause.For(ctx, nap)
		}
	case sleepingPartition:
		s.sendBurst(ctx)
		select {
		case <-wake:
			s.sendBurst(ctx)
		case <-ctx.Done():
		}
	default:
		s.sendWhile(ctx, func() bool { return true })
	}
}

func (s *sensor) sendBurst(ctx context.Context) {
	goal := s.acknowledged.Load() + burst
	s.sendWhile(ctx, func() bool { return s.acknowledged.Load() < goal })
}

func (s *sensor) sendWhile(ctx context.Context, more func() bool) {
	s.client.Send(ctx, simhub.Script{
		Random: s.random,
		Pause:  func() time.Duration { return meanPause/2 + time.Duration(s.random.Int64N(int64(meanPause))) },
		Next: func() (simhub.Message, bool) {
			return s.nextMessage(), more()
		},
	})
}

// plant never changes, unlike a message's site.
func (s *sensor) plant() string { return fmt.Sprint("plant-", s.partition%2) }

func (s *sensor) nextMessage() simhub.Message {
	old := oldReading(s.random)
	value := 1 + s.random.Int64N(1000)
	s.sent++
	s.meter += value
	body, _ := json.Marshal(message{ // these types cannot fail
		ID: fmt.Sprintf("%s/%d", s.name, s.sent), Site: siteName(s.random.IntN(sites)), Tag: s.random.IntN(tags),
		V: value, Meter: s.meter, Delay: s.random.IntN(int(maxDelay.Seconds())),
		Plant: s.plant(), Gain: 1, Old: old, Recent: recentReading(s.random),
	})
	bag := url.Values{"iothub-creation-time-utc": {old.Time.Format(time.RFC3339)}}
	return simhub.Message{Bag: bag.Encode(), Body: string(body), Acknowledged: func() { s.acknowledged.Add(1) }}
}
