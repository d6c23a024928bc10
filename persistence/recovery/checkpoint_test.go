package recovery

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func sampleCheckpoint() *Checkpoint {
	c := &Checkpoint{
		Core: "gemello.p.devices.3", Offset: 1000, Arrival: 17_000_000_000_000_000, Watermark: 16_999_999_950_000_000,
		JournalSeq: 7, JournalOffset: 42, OutboxSeq: 3,
		RewindOffset: 900, RewindArrival: 16_999_999_000_000_000, RewindWatermark: 16_999_998_950_000_000,
		SettingsVersion: 12, WrittenAt: 1_700_000_000_000, Released: true, Node: "n1",
		SplitFrom: 901,
		Pipelines: []PipelineClock{
			{ID: "t", From: 0, MaxTs: 16_999_999_970_000_000, Watermark: 16_999_999_950_000_000, Arrival: 17_000_000_000_000_000,
				Rewind: 900, RewindM: 16_999_998_970_000_000, RewindW: 16_999_998_950_000_000, RewindA: 16_999_999_000_000_000,
				OpenWindows: 24, Guard: Guard{17_000_000_001_000_000, 17_000_000_000_000_000}},
			{ID: "u", Watermark: math.MinInt64, MaxTs: math.MinInt64, Suspended: true, Reason: "topic alerts: deleted"},
		},
	}
	for i := range c.PlanHash {
		c.PlanHash[i] = byte(i)
	}
	return c
}

func TestCheckpointSurvivesItsEncoding(t *testing.T) {
	for _, c := range []*Checkpoint{{}, sampleCheckpoint(), {Offset: math.MaxInt64, Watermark: math.MinInt64, JournalSeq: math.MaxUint64}} {
		b := AppendCheckpoint([]byte("before"), c)
		got, err := DecodeCheckpoint(b[len("before"):])
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, c) {
			t.Errorf("got %+v, want %+v", got, c)
		}
	}
}

func TestCheckpointRefusesEveryDamage(t *testing.T) {
	good := AppendCheckpoint(nil, sampleCheckpoint())
	refused := func(name string, b []byte) {
		t.Helper()
		if _, err := DecodeCheckpoint(b); !errors.Is(err, eventlog.ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", name, err)
		}
	}
	for i := range good {
		refused("cut short", good[:i])
		b := bytes.Clone(good)
		b[i] ^= 0x10
		refused("flipped bit", b)
	}
	refused("trailing byte", append(bytes.Clone(good), 0))
	body := good[:len(good)-crcSize]
	refused("bytes too many under a right checksum", seal(append(bytes.Clone(body), 0), 0))
	refused("bytes too few under a right checksum", seal(bytes.Clone(body[:len(body)-1]), 0))
	other := bytes.Clone(body)
	other[0] = 99
	refused("another version", seal(other, 0))
	other = bytes.Clone(body)
	other[1] = 0x80
	refused("unknown flag", seal(other, 0))
}

func TestVarintsHaveOneForm(t *testing.T) {
	// core length 0 written as 0x80 0x00
	b := AppendCheckpoint(nil, &Checkpoint{})
	long := append([]byte{b[0], b[1], 0x80, 0x00}, b[3:len(b)-crcSize]...)
	if _, err := DecodeCheckpoint(seal(long, 0)); !errors.Is(err, eventlog.ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}

// pageExample returns the bytes of a worked example of a format page.
func pageExample(t *testing.T, page string, i int) []byte {
	t.Helper()
	text, err := os.ReadFile("../../docs/internals/formats/" + page)
	if err != nil {
		t.Fatal(err)
	}
	all := regexp.MustCompile("(?s)```hex\n(.*?)```").FindAllSubmatch(text, -1)
	if len(all) <= i {
		t.Fatalf("%s has %d hex examples", page, len(all))
	}
	m := all[i]
	var digits strings.Builder
	for line := range strings.Lines(string(m[1])) {
		field, _, _ := strings.Cut(line, "#")
		digits.WriteString(strings.Join(strings.Fields(field), ""))
	}
	b, err := hex.DecodeString(digits.String())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestCheckpointPageExamplesAreWhatTheCodeWrites(t *testing.T) {
	want := &Checkpoint{
		Core: "hub.p.devices.3", Offset: 1000, Arrival: 20, Watermark: 15, JournalSeq: 7, JournalOffset: 42, OutboxSeq: 3,
		RewindOffset: 900, RewindArrival: 12, RewindWatermark: 7, SettingsVersion: 12, WrittenAt: 1_700_000_000_000,
		Released: true, Node: "n1",
		Pipelines: []PipelineClock{{ID: "t", From: 0, MaxTs: 17, Watermark: 15, Arrival: 20, Rewind: 900, RewindM: 9, RewindW: 7, RewindA: 12,
			OpenWindows: 24, Suspended: true, Reason: "gone"}},
	}
	for i := range want.PlanHash {
		want.PlanHash[i] = byte(i)
	}
	second := *want
	second.Pipelines = slices.Clone(want.Pipelines)
	second.Pipelines[0].Guard, second.Pipelines[0].RewindGuard = Guard{22, 20}, Guard{14, 12}
	third := second
	third.SplitFrom = 901
	fourth := third
	fourth.Barriers = []Barrier{{Rules: 2, From: 950}}
	fifth := Checkpoint{
		Core: "hub.d.3", Offset: 1000, Arrival: 20, RewindOffset: 1000, WrittenAt: 1_700_000_000_000, Node: "n1",
		Events: &eventlog.Numbering{From: 40, First: 39, Next: 50, Unnumbered: 2, Gaps: []eventlog.Gap{{From: 3000, To: 9000, Next: 45}}},
	}
	sixth := Checkpoint{
		Core: "hub.p.t.3", Offset: 1000, RewindOffset: 900, WrittenAt: 1_700_000_000_000, Node: "n1",
		References: []ReferenceVersions{{Key: "t/sites", Versions: []ReferenceVersion{{ID: 6, From: 20}, {ID: 7, From: 950}}}},
	}
	seventh := Checkpoint{
		Core: "hub.d.3", Offset: 1000, RewindOffset: 1000, WrittenAt: 1_700_000_000_000, Node: "n1",
		TwinHistory: "\x01\x09\x01\x01\x00\x00\x05\x00\x64\x28", Events: &eventlog.Numbering{From: 40, First: 39, Next: 50},
	}
	eighth := sixth
	eighth.Partitions = 4
	eighth.References = []ReferenceVersions{{Key: "t/sites", Versions: []ReferenceVersion{{ID: 6, From: 20}, {ID: 7, From: 950, Reached: 20, Passed: 15}}}}
	for i, want := range []*Checkpoint{want, &second, &third, &fourth, &fifth, &sixth, &seventh, &eighth} {
		b := pageExample(t, "checkpoint.md", i)
		if int(b[0]) != i+1 {
			t.Errorf("example %d is of version %d", i+1, b[0])
		}
		got, err := DecodeCheckpoint(b)
		if err != nil {
			t.Fatalf("%v; the code writes %x", err, AppendCheckpoint(nil, want))
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if again := AppendCheckpoint(nil, want); !bytes.Equal(again, b) {
			t.Errorf("the code writes %x", again)
		}
	}
}

func FuzzDecodeCheckpoint(f *testing.F) {
	f.Add(AppendCheckpoint(nil, sampleCheckpoint()))
	f.Add(AppendCheckpoint(nil, &Checkpoint{}))
	f.Add(AppendCheckpoint(nil, &Checkpoint{Events: &eventlog.Numbering{From: 4, First: 3, Next: 9, Gaps: []eventlog.Gap{{From: 10, To: 20, Next: 5}, {From: 30, To: 40, Next: 9}}}}))
	f.Add([]byte{1, 0, 0xff, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		// The checksum would stop the fuzzer at the door.
		for _, in := range [][]byte{b, seal(bytes.Clone(b), 0)} {
			c, err := DecodeCheckpoint(in)
			if err != nil {
				if !errors.Is(err, eventlog.ErrCorrupt) {
					t.Fatalf("%v is not an ErrCorrupt", err)
				}
				continue
			}
			// Without a look at the clocks it is written in the first version.
			if again := AppendCheckpoint(nil, c); again[0] == in[0] && !bytes.Equal(again, in) {
				t.Fatalf("%x decodes to %+v, which encodes to %x", in, c, again)
			}
		}
	})
}
