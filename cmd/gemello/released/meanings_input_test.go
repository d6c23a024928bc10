package released_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/certificates/catest"
)

// stage says when a record of the hub "meanings" is written.
type stage int

const (
	saved     stage = iota // the release has saved its effect in the stores
	committed              // the release has only committed it
	unread                 // it is in the log of the data directory, but in no backup
	upgraded               // the test sends it after the upgrade
	closing                // the test sends it last, and it stays in an open window
)

// sample is a record of the hub "meanings". Its timestamp in the log is its time of arrival, so the hub's
// clocks follow the samples and not the present date.
type sample struct {
	stage  stage
	device int // also the partition
	at     time.Time
	v      int
	s      string
	lead   time.Duration // of the device's clock over the time of arrival
}

// closingTime lies after the end of every window whose row is compared.
var closingTime = time.Date(2027, time.January, 3, 0, 30, 0, 0, time.UTC)

// in2026 parses a time in UTC such as "12-01 07:30".
func in2026(text string) time.Time { return catest.Must(time.Parse("2006-01-02 15:04", "2026-"+text)) }

// one returns a sample of the first device.
func one(s stage, at string, v int) []sample {
	return []sample{{stage: s, at: in2026(at), v: v, s: fmt.Sprint("s", v)}}
}

// two returns a sample of each of two devices.
func two(s stage, at string, first, second int) []sample {
	samples := slices.Concat(one(s, at, first), one(s, at, second))
	samples[1].device = 1
	return samples
}

// word returns a sample of the first device with a text.
func word(s stage, at string, v int, text string) []sample {
	return []sample{{stage: s, at: in2026(at), v: v, s: text}}
}

// fast returns a sample whose time is two hours ahead of its arrival.
func fast(s stage, at string, v int) []sample {
	return []sample{{stage: s, at: in2026(at), v: v, lead: 2 * time.Hour}}
}

// sampleTopic is a source of the hub "meanings". Each stage ends at least ten minutes before any open
// window does, so the idle clock closes none while a test runs.
type sampleTopic struct {
	name       string
	partitions int
	history    bool
	expires    bool // the saved samples are deleted from the log
	samples    []sample
}

var (
	// October is open at the upgrade, and its first readings are only in the stores.
	expiredTopic = &sampleTopic{name: "expired", partitions: 1, expires: true, samples: slices.Concat(
		one(saved, "09-20 12:00", 100), one(saved, "10-02 12:00", 130), one(saved, "10-08 12:00", 170),
		one(committed, "10-14 12:00", 220),
		one(unread, "10-20 12:00", 280),
		one(upgraded, "10-26 12:00", 350), one(upgraded, "11-05 12:00", 430), one(upgraded, "12-05 12:00", 520),
	)}

	// The hour from 12:00 is the first that opens after the upgrade.
	counterTopic = &sampleTopic{name: "counter", partitions: 1, samples: slices.Concat(
		one(saved, "10-05 10:10", 4980), one(saved, "10-05 10:40", 4985), one(saved, "10-05 11:05", 4990),
		one(committed, "10-05 11:10", 4996),
		one(unread, "10-05 11:15", 5000),
		one(upgraded, "10-05 12:05", 5000), one(upgraded, "10-05 12:10", 5001), one(upgraded, "10-05 12:15", 0),
		one(upgraded, "10-05 12:20", 5002), one(upgraded, "10-05 12:25", 5003),
	)}

	// The release has counted the glitch of 6 October as a restart.
	glitchTopic = &sampleTopic{name: "glitch", partitions: 1, history: true, samples: slices.Concat(
		one(saved, "10-05 08:00", 4990), one(saved, "10-05 16:00", 5000),
		one(saved, "10-06 04:00", 5001), one(saved, "10-06 08:00", 0), one(saved, "10-06 12:00", 5002), one(saved, "10-06 16:00", 5003),
		one(saved, "10-07 04:00", 5010),
		one(committed, "10-07 08:00", 5020),
		one(unread, "10-07 12:00", 5040),
		one(upgraded, "10-07 16:00", 5070), one(upgraded, "10-08 08:00", 5110),
	)}

	// On 5 October, the best score is from before the upgrade, and the second best from after it.
	scoresTopic = &sampleTopic{name: "scores", partitions: 2, samples: slices.Concat(
		two(saved, "10-04 12:00", 7, 8), two(saved, "10-05 02:00", 90, 40), two(saved, "10-05 04:00", 50, 80),
		two(committed, "10-05 06:00", 60, 30),
		one(unread, "10-05 08:00", 20),
		two(upgraded, "10-05 10:00", 10, 85), two(upgraded, "10-06 12:00", 5, 6),
	)}

	// Under rules 4, each fast sample closes a day early, and the samples that follow are moved to the next day.
	clockTopic = &sampleTopic{name: "clock", partitions: 1, samples: slices.Concat(
		one(saved, "10-05 12:00", 1), fast(saved, "10-06 00:30", 2), one(saved, "10-05 22:40", 4),
		one(committed, "10-06 12:00", 8), fast(committed, "10-07 00:30", 16), one(committed, "10-06 22:40", 32),
		one(unread, "10-06 22:50", 64),
		one(upgraded, "10-07 12:00", 128), one(upgraded, "10-08 12:00", 256),
	)}

	// In Vancouver, November and December end at 07:00 UTC. The releases end them at 08:00.
	coastTopic = &sampleTopic{name: "coast", partitions: 2, history: true, samples: slices.Concat(
		two(saved, "10-20 12:30", 1, 1000), two(saved, "11-01 06:30", 2, 1010),
		two(saved, "11-01 07:30", 4, 1030), two(saved, "11-01 09:30", 8, 1060), two(saved, "11-15 12:30", 16, 1100), two(saved, "12-01 06:30", 32, 1150),
		two(saved, "12-01 07:30", 64, 1210), two(saved, "12-01 08:30", 128, 1280),
		two(committed, "12-10 12:30", 256, 1360),
		one(unread, "12-15 12:30", 512),
		two(upgraded, "12-20 12:30", 1024, 1450),
	)}

	// At the upgrade, the watermark is between the new end of November and the old one.
	edgeTopic = &sampleTopic{name: "edge", partitions: 1, samples: slices.Concat(
		one(saved, "10-20 12:30", 1), one(saved, "11-15 12:30", 2), one(saved, "12-01 06:30", 4), one(saved, "12-01 07:05", 8),
		one(committed, "12-01 07:10", 16),
		one(unread, "12-01 07:15", 32),
		one(upgraded, "12-01 07:50", 64), one(upgraded, "12-01 08:30", 128), one(upgraded, "12-20 12:30", 256),
	)}

	wordsTopic = &sampleTopic{name: "words", partitions: 1, samples: slices.Concat(
		word(saved, "10-05 10:00", 1, "abc"), word(saved, "10-05 10:01", 2, "ABC"),
		word(committed, "10-05 10:02", 3, "xab"),
		word(unread, "10-05 10:03", 4, "xxab"),
		word(upgraded, "10-05 10:04", 5, "ABD"), word(upgraded, "10-05 10:05", 6, "yab"), word(upgraded, "10-05 10:06", 7, "abd"),
	)}

	sampleTopics = []*sampleTopic{expiredTopic, counterTopic, glitchTopic, scoresTopic, clockTopic, coastTopic, edgeTopic, wordsTopic}
)

// during returns the topic's samples of the stages from first to last.
func (topic *sampleTopic) during(first, last stage) []sample {
	all := slices.Clone(topic.samples)
	for device := range topic.partitions {
		// The closing sample repeats the last value, because the models do not know that HOLD ends during a gap.
		final := sample{stage: closing, device: device, at: closingTime, s: "closing"}
		for _, s := range topic.samples {
			if s.device == device {
				final.v = s.v
			}
		}
		all = append(all, final)
	}
	return slices.DeleteFunc(all, func(s sample) bool { return s.stage < first || s.stage > last })
}

func (s sample) deviceID() string { return fmt.Sprint("d", s.device) }

func (s sample) record(topic string) *kgo.Record {
	value := fmt.Appendf(nil, `{"deviceId":%q,"t":%q,"n":1,"v":%d,"s":%q,"$tags":%d}`, s.deviceID(), s.at.Format(time.RFC3339), s.v, s.s, -s.v)
	return &kgo.Record{Topic: topic, Partition: int32(s.device), Key: []byte(s.deviceID()), Value: value, Timestamp: s.at.Add(-s.lead)}
}

// connectToLog returns a client that the caller must close.
func connectToLog(seeds []string) *kgo.Client {
	return catest.Must(kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner())))
}

// produceSamples writes the samples of one stage to all topics.
func produceSamples(t *testing.T, seeds []string, s stage) {
	t.Helper()
	var records []*kgo.Record
	for _, topic := range sampleTopics {
		for _, sample := range topic.during(s, s) {
			records = append(records, sample.record(topic.name))
		}
	}

	cl := connectToLog(seeds)
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), cmdtest.Within)
	defer cancel()
	if err := cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// awaitSamples waits until the cores have committed all samples that are in the log.
func awaitSamples(h *cmdtest.KilledHub) {
	h.T.Helper()
	info, _ := h.At()
	cl := connectToLog(info.Kafka)
	defer cl.Close()
	admin := kadm.NewClient(cl)

	for _, topic := range sampleTopics {
		ends, err := admin.ListEndOffsets(h.T.Context(), topic.name)
		if err != nil {
			h.T.Fatal(err)
		}

		cmdtest.Poll(h.T, "the commit of all records of "+topic.name, func() bool {
			offsets, err := admin.FetchOffsets(h.T.Context(), info.Hub)
			for partition, end := range ends[topic.name] {
				if offsets[topic.name][partition].At < end.Offset {
					return false
				}
			}
			return err == nil
		})
	}
}
