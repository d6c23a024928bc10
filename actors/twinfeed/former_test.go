package twinfeed

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	stored "github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/twinpath"
)

func TestFormerTwinsGiveTheValuesOfTheirTimeOrNone(t *testing.T) {
	old, a := newDeviceLog(t, 0)
	k := NewKeeper(old.group, old.topic, nil)
	k.topic.Name = "restored"
	check(t, k.group.Log.EnsureTopics(t.Context(), old.topic, k.topic))
	twin := device.NewTwin()
	report := func(patch string, ms int64) []byte {
		_, err := twin.ApplyReported([]byte(patch), time.UnixMilli(ms))
		check(t, err)
		encoded, err := twin.AppendBinary(nil)
		check(t, err)
		return encoded
	}
	var s story
	w, e := &s.writer, &s.effects
	commit := func(to *Keeper, ms int64) {
		for i := range e.Len() {
			appendAt(t, a, to.topic.Name, ms, e.Output(i).Key, e.Output(i).Value)
		}
		e.Reset()
	}
	snapshot := func(position int64, twin []byte) {
		w.Begin(e, position, nil, time.Time{})
		w.Copy(e, position, "d", twin)
		w.Complete(e, position)
	}
	snapshot(20, report(`{"site":1,"battery":9}`, 2000))
	w.Version(e, 30, "d", report(`{"battery":8}`, 3000))
	w.Version(e, 40, "d", report(`{"site":2}`, 4000))
	w.Version(e, 45, "d", report(`{"site":2}`, 4500))
	commit(old, 5000)
	w.End(50)
	snapshot(70, report(`{"site":3}`, 7000))
	last := report(`{"site":4}`, 8000)
	w.Version(e, 80, "d", last)
	commit(old, 8100)

	path := func(name string) [][]string { return [][]string{{"properties", "reported", name}} }
	check(t, old.FormerTwins(t.Context(), 0, path("site"), func(key, value []byte) error {
		appendAt(t, a, k.topic.Name, 9000, key, value)
		return nil
	}))
	s = story{}
	first := device.RestoredFrom(time.Time{}, time.Time{}, 0)
	snapshot(first, last)
	commit(k, 9000)

	want := func(name string, r stored.TwinRequest, want string) {
		t.Helper()
		v := versionsUpTo(k, head{first + 1, w.State})
		v.o.Paths, r.Sender.Device = path(name), "d"
		encoded, err := v.TwinAt(t.Context(), r)
		got := "unknown"
		if !errors.Is(err, stored.ErrTwinUnknown) {
			var seen device.Twin
			check(t, errors.Join(err, seen.UnmarshalBinary(encoded)))
			got = string(twinpath.AppendJSON(nil, &seen, v.o.Paths[0]))
		}
		if got != want {
			t.Errorf("%+v sees the %s %s, want %s", r, name, got, want)
		}
	}
	for r, site := range map[stored.TwinRequest]string{
		{Arrived: 1900, Offset: 19}:                                 "unknown",
		{Arrived: 2500, Offset: 25}:                                 "1",
		{Arrived: 4000, Offset: 38}:                                 "1",
		{Arrived: 4000, Offset: 40}:                                 "2",
		{Arrived: 4700, Offset: 47}:                                 "2",
		{Arrived: 6000, Offset: 60}:                                 "unknown", // between the runs
		{Arrived: 8000, Offset: 78}:                                 "3",
		{Arrived: 8000, Offset: 80}:                                 "4",
		{Arrived: 9500, Offset: first, Late: true, EventTime: 3999}: "1",
		{Arrived: 7500, Offset: 75, Late: true, EventTime: 4000}:    "2",
		{Imported: 7500, EventTime: 1000}:                           "3", // before the device was created
	} {
		want("site", r, site)
	}
	want("battery", stored.TwinRequest{Arrived: 2500, Offset: 25}, "unknown")
	want("battery", stored.TwinRequest{Arrived: 3500, Offset: 35}, "8")
}
