package twinfeed

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	stored "github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
)

var errFull = errors.New("full")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// appendAt appends a record with a timestamp in milliseconds.
func appendAt(t *testing.T, a *eventlog.Appender, topic string, ms int64, key, value []byte) {
	done := make(chan error, 1)
	a.Append(t.Context(), &eventlog.Record{Topic: topic, Timestamp: time.UnixMilli(ms), Key: key, Value: value}, func(_ *eventlog.Record, err error) { done <- err })
	check(t, <-done)
}

// newDeviceLog returns a keeper whose device log has a record at each full second from 1 on.
func newDeviceLog(t *testing.T, records int64) (*Keeper, *eventlog.Appender) {
	g := new(host.Group)
	g.Log, _ = logtest.Start(t, logtest.Options{})
	g.Partitions, g.Topics = 1, eventlog.NamesOf("hub")
	check(t, g.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: g.Topics.DeviceLog, Partitions: 1, Retention: -1}))
	a, err := g.Log.NewAppender(eventlog.AppenderOptions{})
	check(t, err)
	t.Cleanup(a.Close)
	for i := range records {
		appendAt(t, a, g.Topics.DeviceLog, (i+1)*1000, nil, nil)
	}
	return NewKeeper(g, eventlog.TopicSpec{Name: "twins", Partitions: 1, Retention: -1}, nil), a
}

// versionsUpTo returns the versions of a hub whose devices were created at 1.5 s.
func versionsUpTo(k *Keeper, h head, devices ...string) *Versions {
	v := k.NewVersions(VersionsOptions{
		Devices: devices, MaxBytes: 1 << 20, Full: errFull, Pace: context.Context.Err,
		Current: func(context.Context, device.Ref) (device.Document, error) {
			var doc device.Document
			doc.Identity.GenerationID = "1500-0-0"
			return doc, nil
		},
	})
	v.awaitHead = func(context.Context, int32) (head, error) { return h, nil }
	return v
}

func TestVersionsAreThoseOfTheLivePipelineOrUnknown(t *testing.T) {
	const offsets = 200
	k, _ := newDeviceLog(t, 0)
	for seed := range uint64(6) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := newStory(r, offsets)
		deleted := int(seed%2) * s.effects.Len() / 3
		k.topic.Name = s.write(t, k.group.Log, fmt.Sprint("seed-", seed), deleted).topic
		v := versionsUpTo(k, s.heads[len(s.heads)-1])
		for _, offset := range r.Perm(offsets) {
			twins, known := map[string]string{}, true
			for i := range storyKeys {
				key := fmt.Sprint("k", i)
				twin, err := v.TwinAt(t.Context(), stored.TwinRequest{Sender: device.Ref{Device: key}, Offset: int64(offset)})
				twins[key], known = string(twin), !errors.Is(err, stored.ErrTwinUnknown)
				if known {
					check(t, err)
				}
			}
			mayHaveExpired := deleted > 0 && offset < offsets-1
			if known && (!s.covered[offset] || describe(twins) != s.truth[offset].twins) {
				t.Fatalf("seed %d: offset %d has %q, want %q", seed, offset, describe(twins), s.truth[offset].twins)
			}
			if !known && s.covered[offset] && !mayHaveExpired {
				t.Fatalf("seed %d: the twins of offset %d are unknown", seed, offset)
			}
		}
	}
}

func TestALateReadingSeesTheTwinOfItsEventTime(t *testing.T) {
	k, a := newDeviceLog(t, 10)
	check(t, k.group.Log.EnsureTopics(t.Context(), k.topic))
	var s story
	w, e, written := &s.writer, &s.effects, 0
	commit := func(ms int64) {
		for ; written < e.Len(); written++ {
			appendAt(t, a, k.topic.Name, ms, e.Output(written).Key, e.Output(written).Value)
		}
	}
	snapshot := func(position int64, twin string) {
		w.Begin(e, position, nil, time.Time{})
		w.Copy(e, position, "d", []byte(twin))
		w.Complete(e, position)
		commit(position*1000 + 500)
	}
	snapshot(2, "north")
	w.Version(e, 4, "d", []byte("south")) // changed at 4 s
	commit(4500)
	snapshot(6, "south")
	w.Version(e, 8, "d", []byte("west"))
	w.Version(e, 8, "new", []byte("east"))
	commit(8500)
	want := func(id string, eventTime, imported int64, want string) {
		t.Helper()
		r := stored.TwinRequest{Sender: device.Ref{Device: id}, Offset: 9, Imported: imported, Late: imported == 0, EventTime: eventTime}
		twin, err := versionsUpTo(k, head{10, w.State}, id).TwinAt(t.Context(), r)
		if errors.Is(err, stored.ErrTwinUnknown) {
			twin, err = []byte("unknown"), nil
		}
		if err != nil || string(twin) != want {
			t.Errorf("%+v sees %q, want %q: %v", r, twin, want, err)
		}
	}
	want("d", 3999, 0, "north")
	want("d", 4001, 0, "south")
	want("d", 3000, 9000, "north")
	want("d", 2000, 0, "west") // before the history began
	want("d", 2000, 7000, "south")
	want("d", 1000, 2000, "unknown")
	want("new", 7000, 0, "east")

	check(t, k.group.Log.DeleteRecords(t.Context(), k.topic.Name, 0, 2))
	want("d", 3000, 0, "unknown")
	want("d", 2000, 0, "unknown")
	want("d", 7000, 0, "south")
	want("d", 1000, 0, "west") // before the device was created

	small := versionsUpTo(k, head{10, w.State})
	small.o.MaxBytes = 200
	if _, err := small.TwinAt(t.Context(), stored.TwinRequest{Offset: 9}); !errors.Is(err, errFull) {
		t.Errorf("too little memory gives %v", err)
	}
}

func TestTheRetentionFollowsTheLongestRepair(t *testing.T) {
	k, _ := newDeviceLog(t, 0)
	ctx, log := t.Context(), k.group.Log
	k.topic.Retention = 2 * time.Hour
	check(t, log.EnsureTopics(ctx, k.topic, eventlog.TopicSpec{Name: "hub.settings", Partitions: 1, Compacted: true}))
	s, err := settings.Open(ctx, log, "hub.settings")
	check(t, err)
	want := func(age, retention time.Duration, setting string) {
		t.Helper()
		check(t, errors.Join(k.KeepFor(ctx, s, age), k.KeepFor(ctx, s, age)))
		configs, err := log.DescribeConfigs(ctx, k.topic.Name)
		check(t, err)
		if got, _ := configs[k.topic.Name].Number(eventlog.ConfigRetention); got != retention.Milliseconds() || string(s.Get(settings.TwinRetention)) != setting {
			t.Fatalf("for %v, the retention is %d ms, and the setting is %s", age, got, s.Get(settings.TwinRetention))
		}
	}
	want(time.Minute, 2*time.Hour, "")
	want(9*time.Hour, 10*time.Hour, `{"was":7200000,"given":[7200000,36000000]}`)
	want(0, 2*time.Hour, "")
	check(t, log.AlterConfig(ctx, k.topic.Name, eventlog.ConfigRetention, "72000000"))
	want(9*time.Hour, 20*time.Hour, "")
	want(0, 20*time.Hour, "")
}

func TestARestoredTwinIsKnownSinceItsLastChange(t *testing.T) {
	k, a := newDeviceLog(t, 0)
	check(t, k.group.Log.EnsureTopics(t.Context(), k.topic))
	twin := device.NewTwin()
	report := func(patch string, ms int64) []byte {
		_, err := twin.ApplyReported([]byte(patch), time.UnixMilli(ms))
		check(t, err)
		encoded, err := twin.AppendBinary(nil)
		check(t, err)
		return encoded
	}
	report(`{"site":"north"}`, 3000)
	restored := report(`{"battery":5}`, 8000)
	var s story
	w, e, first := &s.writer, &s.effects, device.RestoredFrom(time.Time{}, time.Time{}, 0)
	w.Begin(e, first, nil, time.Time{})
	w.Copy(e, first, "d", restored)
	w.Complete(e, first)
	w.Version(e, first+1, "d", report(`{"site":"south"}`, 9000))
	for i := range e.Len() {
		appendAt(t, a, k.topic.Name, 9000, e.Output(i).Key, e.Output(i).Value)
	}
	v := versionsUpTo(k, head{first + 2, w.State})
	v.o.Paths = [][]string{{"properties", "reported", "site"}}
	for r, known := range map[stored.TwinRequest]bool{
		{Arrived: 4000}: true,
		{Arrived: 2000}: false,
		{Arrived: 4000, Late: true, EventTime: 2000}:                    false,
		{Arrived: 9500, Offset: first + 1, Late: true, EventTime: 4000}: true,
		{Imported: 4000, EventTime: 1000}:                               true, // before the device was created
	} {
		r.Sender.Device = "d"
		got, err := v.TwinAt(t.Context(), r)
		if (string(got) == string(restored)) != known || errors.Is(err, stored.ErrTwinUnknown) == known {
			t.Errorf("%+v sees %q, %v", r, got, err)
		}
	}
}
