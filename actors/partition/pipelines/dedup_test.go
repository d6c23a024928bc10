package pipelines

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/windows"
)

// resent returns the steps of each partition twice: as they were sent, and without the events that repeat
// a key within ten seconds. Copies have event times of their own, which may be late, early or invalid.
func resent(s *scene, byDevice, batches bool) (sent, clean [][]step) {
	r, last := s.r, map[string]windows.Tick{}
	sent, clean = make([][]step, s.partitions), make([][]step, s.partitions)
	offsets, at := make([]int64, s.partitions), partitiontest.Base
	tick := func(t windows.Tick) {
		for p := range sent {
			sent[p], clean[p] = append(sent[p], step{tick: t}), append(clean[p], step{tick: t})
		}
	}
	for id := range 200 {
		if at += windows.Second / 2; r.IntN(40) == 0 {
			at += windows.Tick(r.IntN(16)) * windows.Second
			tick(at)
		}
		device, events := r.IntN(4), 1
		if batches {
			events += r.IntN(3)
		}
		var all, first []string
		for range events {
			seq, t := fmt.Sprint(r.IntN(30)), (at + windows.Tick(r.IntN(14)-9)*windows.Second).String()
			key := seq
			if byDevice {
				seq = fmt.Sprint(r.IntN(8))
				key = fmt.Sprint(device, " ", seq)
			}
			if n := r.IntN(20); n < 2 {
				seq = "null"
			} else if n == 2 && !batches {
				t = "never"
			}
			event := fmt.Sprintf(`{"deviceId":"d%d","seq":%s,"t":%q,"v":%d}`, device, seq, t, id)
			if all = append(all, event); seq == "null" || at-last[key] > 10*windows.Second {
				first = append(first, event)
			}
			if seq != "null" {
				last[key] = at
			}
		}
		p := device % s.partitions
		record := func(events []string) step {
			return step{record: &partition.Record{Offset: offsets[p], Arrival: at, Key: fmt.Append(nil, "d", device), Value: []byte("[" + strings.Join(events, ",") + "]")}}
		}
		sent[p], clean[p] = append(sent[p], record(all)), append(clean[p], record(first))
		offsets[p]++
	}
	tick(at + windows.Day)
	return sent, clean
}

func TestDuplicatesHaveNoEffect(t *testing.T) {
	queries := []string{
		"SELECT deviceId, SUM(v), System.Timestamp() AS w INTO o FROM s TIMESTAMP BY t %s WHERE v %% 3 > 0 GROUP BY deviceId, TumblingWindow(second, 7)",
		"SELECT *, System.Timestamp() AS w INTO o FROM s TIMESTAMP BY t %s",
		"SELECT SUM(v), System.Timestamp() AS w INTO o FROM s %s GROUP BY HoppingWindow(second, 30, 10)",
		"SELECT deviceId, SUM(v), System.Timestamp() AS w INTO o FROM s TIMESTAMP BY t OVER deviceId %s GROUP BY deviceId, TumblingWindow(second, 5)",
		"WITH c AS (SELECT * FROM s %s) SELECT deviceId, INCREASE(v) INTO o FROM c TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 9) HOLD Duration(second, 9)",
		"SELECT a.v, b.v AS w INTO o FROM s a %[1]s JOIN s b %[1]s ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 3",
	}
	seeds := uint64(18)
	if soak.On() {
		seeds = 360
	}
	runSeeds(t, 2, seeds, func(t *testing.T, seed uint64) {
		s := &scene{r: rand.New(rand.NewPCG(seed, 65)), sources: []string{"s"}}
		s.partitions = 1 + s.r.IntN(4)
		query, byDevice, batches := queries[int(seed)/3%len(queries)], seed%3 > 0, (seed+seed/18)%2 == 1
		plain := Definition{Name: "p", Query: fmt.Sprintf(query, ""), Late: 6 * windows.Second, OutOfOrder: 2 * windows.Second, Early: 3 * windows.Second, OnEarly: "drop"}
		d, keys := plain, "deviceId, seq"
		if d.Regroup = seed%3 == 2; !batches && !d.Regroup && !strings.Contains(query, "OVER") { // late records name their event and watermark
			plain.OnLate, d.OnLate = "side_output", "side_output"
		}
		if !byDevice {
			if keys = "seq"; s.partitions > 1 {
				plain.OutOfOrder = windows.Hour
			}
		}
		d.Query = fmt.Sprintf(query, "DEDUPLICATE BY "+keys+" WITHIN Duration(second, 10)")
		sent, clean := resent(s, byDevice, batches)
		want := s.runSteps(t, plain, func(_ string, p int) []step { return clean[p] }, sceneFaults[0])
		for _, f := range sceneFaults {
			if got := s.runSteps(t, d, func(_ string, p int) []step { return sent[p] }, f); !slices.Equal(got, want) {
				t.Logf("seed %d: %s\n%d partitions, %+v", seed, d.Query, s.partitions, f)
				compare(t, want, got)
			}
		}
	})
}

func TestKeysThatNeverRepeatAreBoundedAndExpire(t *testing.T) {
	const budget, records = 256 << 10, 20_000
	d := Definition{Name: "p", Early: windows.Hour, Query: "SELECT seq INTO o FROM s DEDUPLICATE BY seq WITHIN Duration(second, 10) WHERE seq < 0"}
	c := newRig(t, Options{Source: "s", SinglePartition: true}, budget).core
	if _, err := c.Switch([]Definition{d}, 1, nil); err != nil {
		t.Fatal(err)
	}
	for i := range int64(records + 1) {
		seq := i
		if i == records {
			seq = records / 2 // exactly ten seconds old
		}
		r := partition.Record{Offset: i, Arrival: partitiontest.Base + windows.Tick(i)*windows.Millisecond, Value: fmt.Appendf(nil, `{"seq":%d}`, seq)}
		if err := c.Apply(&r); err != nil {
			t.Fatal(err)
		}
	}
	p := c.pipes[0]
	if size := p.dedup.Size(); size.Memory > budget || p.figures.Duplicates != 1 {
		t.Errorf("%+v, %d duplicates", size, p.figures.Duplicates)
	}
	if clocks, _ := c.Clock(); clocks[0].Rewind < records/2-2000 || clocks[0].Rewind > records/2 {
		t.Errorf("a rebuild would start at %d", clocks[0].Rewind)
	}
	if err := c.Tick(partitiontest.Base+windows.Minute, partitiontest.Base+windows.Minute); err != nil {
		t.Fatal(err)
	}
	if clocks, _ := c.Clock(); c.Holds() || clocks[0].Rewind != c.Position() {
		t.Errorf("an idle partition keeps its keys: %+v", clocks)
	}
}

func TestTheStoredBytesOfAKeyMark(t *testing.T) {
	m := keyMark{1, windows.Clocks{Arrival: 2, Newest: 3, Watermark: 4, Guard: windows.Guard{Wall: 5, Idle: 6}}, 7, 8, 9}
	var want []byte
	for i := range uint64(9) {
		want = binary.LittleEndian.AppendUint64(want, i+1)
	}
	if got, err := binary.Append(nil, binary.LittleEndian, m); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %x, %v", got, err)
	}
}

func TestTimeSettingsThatASieveIgnoresGetAWarning(t *testing.T) {
	for keys, want := range map[string]int{"seq": 1, "deviceId, seq": 0} {
		d := Definition{Name: "p", Early: windows.Hour, OnOutOfOrder: "drop", Query: "SELECT v INTO o FROM devices TIMESTAMP BY t DEDUPLICATE BY " + keys + " WITHIN Duration(hour, 1)"}
		queries, err := Compile(&d, true)
		if got := Warnings(&d, queries); err != nil || len(got) != want {
			t.Errorf("%s: %v, %v", keys, got, err)
		}
	}
}

func TestASieveKeepsTheOrderOfTheEventsInARecord(t *testing.T) {
	var events []string
	for v := range 20 {
		events = append(events, fmt.Sprintf(`{"deviceId":"d","v":%d}`, v))
	}
	input := func(_ string, p int) (steps []step) {
		if p == 0 {
			steps = append(steps, step{record: &partition.Record{Arrival: partitiontest.Base, Key: []byte("d"), Value: []byte("[" + strings.Join(events, ",") + "]")}})
		}
		return append(steps, step{tick: partitiontest.Base + windows.Day})
	}
	s := &scene{r: rand.New(rand.NewPCG(1, 2)), sources: []string{"s"}, partitions: 2}
	for _, query := range []string{
		"SELECT v, LAG(v) OVER (PARTITION BY deviceId LIMIT DURATION(minute, 1)) INTO o FROM s %s",
		"SELECT INCREASE(v), LASTVALUE(v) INTO o FROM s %s GROUP BY deviceId, TumblingWindow(minute, 1) HOLD Duration(second, 1)",
	} {
		run := func(clause string) []string {
			return s.runSteps(t, Definition{Name: "p", Early: windows.Hour, Query: fmt.Sprintf(query, clause)}, input, sceneFaults[0])
		}
		if want, got := run(""), run("DEDUPLICATE BY v WITHIN Duration(minute, 1)"); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s:\ngot  %v\nwant %v", query, got, want)
		}
	}
}

func TestAProducersCopyIsDroppedAfterAPause(t *testing.T) {
	r := newRig(t, Options{Source: "s", SinglePartition: true, ProducerTime: true}, 0)
	r.plans([]Definition{{Name: "p", Early: windows.Hour, Query: "SELECT COUNT(*) INTO o FROM s DEDUPLICATE BY seq WITHIN Duration(second, 10) GROUP BY TumblingWindow(second, 1)"}}, nil)
	for i, c := range []struct {
		stamp      windows.Tick
		duplicates int64
	}{{0, 0}, {0, 1}, {10 * windows.Second, 2}, {21 * windows.Second, 2}} {
		r.check(r.core.Apply(&partition.Record{Offset: int64(i), Arrival: partitiontest.Base + c.stamp, Value: []byte(`{"seq":1}`)}))
		if f := &r.core.pipes[0].figures; f.Duplicates != c.duplicates || f.Compared != f.In {
			t.Errorf("record %d: %d duplicates among %d, want %d", i, f.Duplicates, f.Compared, c.duplicates)
		}
		now := partitiontest.Base + windows.Tick(i+1)*windows.Minute
		r.check(r.core.Tick(now, now))
	}
	r.check(r.core.Tick(partitiontest.Base+windows.Day, partitiontest.Base+windows.Day))
	if r.core.Holds() {
		t.Error("an idle partition keeps its keys")
	}
}

func TestCopiesThatCanBeInOtherPartitionsAreSeenBeforehand(t *testing.T) {
	check, err := NewStrayCheck(&Definition{Name: "p", Early: windows.Hour, Query: "SELECT v INTO o FROM s DEDUPLICATE BY deviceId, seq WITHIN Duration(hour, 1)"}, nil)
	if check == nil {
		t.Fatalf("no check: %v", err)
	}
	for _, text := range []string{`{"deviceId":"a","seq":1}`, `{"deviceId":"b","seq":1}`, `{"deviceId":"b"}`} {
		check.Look(&partition.Record{Key: []byte("a"), Value: []byte(text)})
	}
	if check.Strays() != 1 {
		t.Errorf("%d records stray, want 1", check.Strays())
	}
}

// An edit retires the old run when its operators depend on no record, however long its keys last.
func TestKeysDoNotHoldTheRewindPointOfOperators(t *testing.T) {
	r := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	r.plans([]Definition{{Name: "p", Early: windows.Hour, Query: "SELECT COUNT(*) INTO o FROM s DEDUPLICATE BY seq WITHIN Duration(day, 1) GROUP BY SessionWindow(second, 1, 3600)"}}, nil)
	r.check(r.core.Apply(&partition.Record{Arrival: partitiontest.Base, Value: []byte(`{"seq":1}`)}))
	r.check(r.core.Tick(partitiontest.Base+windows.Minute, partitiontest.Base+windows.Minute))
	if clocks, _ := r.core.Clock(); clocks[0].Rewind != 0 || clocks[0].KeysUntil != 1 {
		t.Errorf("got %+v, want a rebuild that only notes the key", clocks[0])
	}
}
