package pipelines

import (
	"errors"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// A record of a pipeline that starts waits until the core has it; one of a pipeline that is gone
// does not.
func TestARecordOfAnUnknownPipelineAsksForNewerSettings(t *testing.T) {
	c := New(Options{Merges: true}, 7)
	s := shuffled{kind: shuffleWatermark, pipeline: [8]byte{1}, settings: 5, of: 1, time: windows.Second}
	r := &partition.Record{Offset: 7, Value: s.append(nil)}
	if err := c.Apply(r); !errors.Is(err, partition.ErrPlans) || c.Position() != 7 {
		t.Fatalf("%v at %d", err, c.Position())
	}
	if _, err := c.Switch(nil, 5, nil); err != nil {
		t.Fatal(err)
	}
	if err := c.Apply(r); err != nil || c.Position() != 8 {
		t.Errorf("%v at %d", err, c.Position())
	}
}

// A core takes the records of its pipelines whatever settings their senders run by, so its checkpoint
// may have older settings than those records. The pipeline may be gone when they are replayed.
func TestAReplayPassesTheRecordsOfAPipelineThatIsGone(t *testing.T) {
	c := New(Options{Merges: true}, 0)
	if _, err := c.Rebuild(nil, 4, nil, 7); err != nil {
		t.Fatal(err)
	}
	c.Suppress(true)
	s := shuffled{kind: shuffleWatermark, pipeline: [8]byte{1}, settings: 5, of: 1, time: windows.Second}
	if err := c.Apply(&partition.Record{Offset: 7, Value: s.append(nil)}); err != nil || c.Position() != 8 {
		t.Errorf("%v at %d", err, c.Position())
	}
}

func TestAShuffledRecordIsReadAsItWasWritten(t *testing.T) {
	want := shuffled{kind: shufflePartial, pipeline: [8]byte{1, 2, 3, 4, 5, 6, 7, 8}, settings: 1 << 40, from: 3, of: 8, time: -5, partial: []byte("p")}
	var got shuffled
	if err := got.decode(want.append(nil)); err != nil || string(got.append(nil)) != string(want.append(nil)) {
		t.Errorf("%+v, %v", got, err)
	}
}

// The least watermark of all partitions closes windows. One that is there no more, since the topic was
// made again with fewer, must not hold it for ever.
func TestPartitionsThatAreGoneHoldNoWindows(t *testing.T) {
	o := Options{Source: "h.shuffle", Merges: true, Partitions: 1, Shuffles: []string{"h.shuffle"}, ShufflePartitions: 1}
	d := Definition{Name: "p", Query: "SELECT COUNT(*) AS n INTO o FROM s GROUP BY TumblingWindow(second, 1)", Early: windows.Hour}
	c := New(o, 0)
	if _, err := c.Switch([]Definition{d}, 1, nil); err != nil {
		t.Fatal(err)
	}
	offset := int64(0)
	hear := func(from, of int32, second windows.Tick, want windows.Tick) {
		t.Helper()
		s := shuffled{kind: shuffleWatermark, pipeline: c.pipes[0].tag, settings: 1, from: from, of: of, time: second * windows.Second}
		if err := c.Apply(&partition.Record{Offset: offset, Value: s.append(nil)}); err != nil {
			t.Fatal(err)
		}
		offset++
		if want != windows.Unset {
			want *= windows.Second
		}
		if got := c.Watermark("p"); got != want {
			t.Errorf("partition %d of %d at %d s: the watermark is %s, want %s", from, of, second, got, want)
		}
		p := &pipeline{}
		if err := p.decodeUpstreams(c.pipes[0].appendUpstreams(nil)); err != nil || !slices.Equal(p.upstreams, c.pipes[0].upstreams) {
			t.Errorf("saved as %+v, %v", p.upstreams, err)
		}
	}
	hear(0, 3, 10, windows.Unset)
	hear(1, 3, 11, windows.Unset)
	hear(2, 3, 12, 10)
	hear(0, 3, 20, 11)
	hear(0, 2, 21, 11) // the topic has two now, but partition 1 may not know of a third yet
	hear(1, 2, 22, 21)
	hear(1, 3, 23, 21) // it has three again
	hear(0, 2, 24, 21) // the third counts as soon as one sender knows of it
	hear(0, 3, 24, 21)
	hear(2, 3, 25, 23)
}

func FuzzDecodeShuffled(f *testing.F) {
	s := shuffled{kind: shufflePartial, pipeline: [8]byte{1}, settings: 300, from: 1, of: 2, time: windows.Second, partial: []byte{1, 2}}
	f.Add(s.append(nil))
	p := &pipeline{upstreams: []upstream{{watermark: windows.Unset}, {watermark: 5, offset: 9}}}
	f.Add(p.appendUpstreams(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var s shuffled
		if err := s.decode(b); err == nil && (s.from < 0 || s.from >= s.of) {
			t.Errorf("partition %d of %d", s.from, s.of)
		}
		p := &pipeline{}
		if err := p.decodeUpstreams(b); err != nil && !errors.Is(err, partition.ErrCorrupt) {
			t.Error(err)
		}
	})
}
