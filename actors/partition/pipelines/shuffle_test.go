package pipelines

import (
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

const sites = "SELECT site, COUNT(*) AS n, SUM(v) AS s, MIN(v) AS lo, MAX(v) AS hi, System.Timestamp() AS windowEnd INTO o FROM s TIMESTAMP BY t "

// spread makes records over some partitions, and the same ones in one.
func spread(r *rand.Rand, partitions int) (records [][]step, all []step) {
	records = make([][]step, partitions)
	at := partitiontest.Base
	for range 200 {
		at += windows.Tick(r.IntN(2000)) * windows.Millisecond
		device := r.IntN(9)
		p := device % partitions
		event := at - windows.Tick(r.IntN(3000))*windows.Millisecond
		rec := partition.Record{Arrival: at, Key: fmt.Append(nil, device), Value: fmt.Appendf(nil, `{"t":%q,"deviceId":"%d","site":"s%d","v":%d}`, event, device, r.IntN(4), r.IntN(100))}
		one := rec
		rec.Offset, one.Offset = int64(len(records[p])), int64(len(all))
		records[p], all = append(records[p], step{record: &rec}), append(all, step{record: &one})
	}
	end := at + 3*windows.Hour
	for p := range records {
		records[p] = append(records[p], step{tick: end})
	}
	return records, append(all, step{tick: end})
}

// shuffledRows runs a definition over a source of several partitions and returns its rows. What the
// cores of the shuffle topic send to each other goes round until there is nothing more.
func shuffledRows(t *testing.T, r *rand.Rand, d Definition, records [][]step, f faults) (rows []string) {
	t.Helper()
	return unitedRows(t, r, d, []spreadSource{{"s", records}}, f)
}

type spreadSource struct {
	name    string
	records [][]step // by partition
}

// unitedRows is shuffledRows for several sources.
func unitedRows(t *testing.T, r *rand.Rand, d Definition, sources []spreadSource, f faults) (rows []string) {
	t.Helper()
	const shuffles = 2
	topic := newShuffle(t, d, shuffles)
	for _, s := range sources {
		for p, steps := range s.records {
			partitions := int32(len(s.records))
			g := newRig(t, Options{
				Source: s.name, Partition: int32(p), Partitions: partitions, SinglePartition: partitions == 1, Shuffles: []string{"shuffle"}, ShufflePartitions: shuffles,
			}, f.budget)
			g.sent = topic.take
			g.crashing(r, append([]step{{defs: []Definition{d}}}, steps...), f)
		}
	}
	rows = append(rows, topic.rows...)
	topic.rows = nil
	var cores [shuffles]*rig
	for p := range cores {
		cores[p] = newRig(t, Options{Source: "shuffle", Merges: true, Partition: int32(p), Partitions: shuffles, Shuffles: []string{"shuffle"}, ShufflePartitions: shuffles}, f.budget)
		cores[p].sent = topic.take
	}
	for more := true; more; {
		more = false
		for p, g := range cores {
			steps := topic.steps[p]
			topic.steps[p] = nil
			if len(steps) > 0 {
				more = true
				g.crashing(r, steps, f)
			}
		}
	}
	if d.OnLate == "" {
		noRowTwice(t, topic.rows)
	}
	return append(rows, topic.rows...)
}

// shuffleTopic has what cores send each other.
type shuffleTopic struct {
	t     *testing.T
	steps [][]step
	next  []int64
	rows  []string // what goes to other topics
}

func newShuffle(t *testing.T, d Definition, partitions int) *shuffleTopic {
	s := &shuffleTopic{t: t, steps: make([][]step, partitions), next: make([]int64, partitions)}
	for i := range s.steps {
		s.steps[i] = []step{{defs: []Definition{d}}}
	}
	return s
}

func (s *shuffleTopic) take(o partition.Output) {
	if o.Topic != "shuffle" {
		s.rows = append(s.rows, fmt.Sprintf("%s %q %s", o.Topic, o.Key, o.Value))
		return
	}
	to := int(o.Partition)
	if !o.Placed {
		to = int(slices.Max(append(slices.Clone(o.Key), 0))) % len(s.steps) // any function of the key
	}
	s.steps[to] = append(s.steps[to], step{record: &partition.Record{Offset: s.next[to], Key: slices.Clone(o.Key), Value: slices.Clone(o.Value)}})
	s.next[to]++
}

// Groups over several partitions have the rows that they would have in one (semantics 18 iii),
// whatever crashes.
func TestTwoStagesGiveTheRowsOfOne(t *testing.T) {
	for name, group := range map[string]string{
		"tumbling": "GROUP BY site, TumblingWindow(second, 10)", "hopping": "GROUP BY site, HoppingWindow(second, 20, 5)",
		"paired": "GROUP BY site, HoppingWindow(second, 10, 7)", "sampling": "GROUP BY site, HoppingWindow(second, 3, 10)",
		"bounds": "GROUP BY site, HoppingWindow(second, 9, 3) WINDOW BOUNDS START", "filtered": "WHERE v > 20 GROUP BY site, TumblingWindow(second, 5) HAVING COUNT(*) > 1",
	} {
		trySeeds(t, 2, func(t *testing.T, seed uint64) {
			r := rand.New(rand.NewPCG(seed, 1))
			d := Definition{Name: "p", Query: sites + group, Late: windows.Hour, OutOfOrder: windows.Hour, Early: windows.Hour}
			records, all := spread(r, 3)
			all = append([]step{{defs: []Definition{d}}}, all...)
			want := uncrashed(t, Options{Source: "s", SinglePartition: true}, all).rows
			if len(want) == 0 {
				t.Fatal("no rows")
			}
			for _, f := range []faults{{every: 1 << 30, commit: 10}, {every: 30, commit: 5, flush: 20}, {every: 30, commit: 5, flush: 20, ending: lost}, {every: 25, commit: 4, flush: 15, budget: 1}} {
				got := shuffledRows(t, r, d, records, f)
				slices.Sort(got)
				sorted := slices.Sorted(slices.Values(want))
				if !slices.Equal(got, sorted) {
					t.Logf("%s, seed %d, %+v", name, seed, f)
					compare(t, sorted, got)
				}
			}
		})
	}
}

// Windows over windows have the same rows wherever their groups lie, and whatever crashes.
func TestWindowsOverWindows(t *testing.T) {
	const minutes = "WITH m AS (SELECT deviceId, site, COUNT(*) AS n, MAX(v) AS hi FROM s TIMESTAMP BY t GROUP BY deviceId, site, TumblingWindow(second, 5)) "
	for name, query := range map[string]string{
		"same core": "SELECT deviceId, SUM(n) AS n, MAX(hi) AS hi, System.Timestamp() AS windowEnd INTO o FROM m GROUP BY deviceId, HoppingWindow(second, 20, 10)",
		"shuffled":  "SELECT site, SUM(n) AS n, MIN(hi) AS lo, System.Timestamp() AS windowEnd INTO o FROM m WHERE n > 1 GROUP BY site, TumblingWindow(second, 20)",
		"three": "SELECT SUM(n) AS n, COUNT(*) AS sites, System.Timestamp() AS windowEnd INTO o FROM " +
			"(SELECT site, SUM(n) AS n FROM m GROUP BY site, System.Timestamp()) GROUP BY TumblingWindow(second, 10)",
	} {
		for seed := range uint64(2) {
			r := rand.New(rand.NewPCG(seed, 2))
			d := Definition{Name: "p", Query: minutes + query, Late: windows.Hour, OutOfOrder: windows.Hour, Early: windows.Hour}
			records, all := spread(r, 3)
			all = append([]step{{defs: []Definition{d}}}, all...)
			want := slices.Sorted(slices.Values(uncrashed(t, Options{Source: "s", SinglePartition: true}, all).rows))
			if len(want) == 0 {
				t.Fatal("no rows")
			}
			for _, f := range []faults{{every: 1 << 30, commit: 10}, {every: 30, commit: 5, flush: 20}, {every: 30, commit: 5, flush: 20, ending: lost}} {
				rows := slices.Sorted(slices.Values(crashed(t, Options{Source: "s", SinglePartition: true}, r, all, f).rows))
				t.Logf("%s, seed %d, %+v", name, seed, f)
				compare(t, want, rows)
				compare(t, want, slices.Sorted(slices.Values(shuffledRows(t, r, d, records, f))))
			}
		}
	}
}

// A late record that is let through revises the rows of its group, also where that is merged
// elsewhere.
func TestLateRecordsReviseGroupsOverSeveralPartitions(t *testing.T) {
	for _, window := range []string{"TumblingWindow(second, 10)", "HoppingWindow(second, 20, 5)"} {
		r := rand.New(rand.NewPCG(1, 3))
		d := Definition{Name: "p", Query: sites + "GROUP BY site, " + window + " GRACE Duration(hour, 1)", Early: windows.Hour, OnLate: "accept", OnOutOfOrder: "accept"}
		records, all := spread(r, 3)
		newest := func(rows []string) map[string]string {
			last := map[string]string{}
			for _, row := range rows {
				at, brace := strings.Index(row, `"windowEnd"`), strings.Index(row, "{")
				last[strings.Fields(row)[1]+row[at:]] = row[brace:]
			}
			return last
		}
		want := newest(uncrashed(t, Options{Source: "s", SinglePartition: true}, append([]step{{defs: []Definition{d}}}, all...)).rows)
		if len(want) == 0 {
			t.Fatal("no rows")
		}
		for _, f := range []faults{{every: 1 << 30, commit: 10}, {every: 30, commit: 5, flush: 20}, {every: 30, commit: 5, flush: 20, ending: lost}} {
			if got := newest(shuffledRows(t, r, d, records, f)); !maps.Equal(got, want) {
				t.Errorf("%s, %+v: %d rows, want %d", window, f, len(got), len(want))
				for k, row := range want {
					if got[k] != row {
						t.Errorf("%s: %s, want %s", k, got[k], row)
						break
					}
				}
			}
		}
	}
}

func TestShuffleRecordsHaveTheirDocumentedBytes(t *testing.T) {
	const written = "0201" + "0102030405060708" + "07" + "0c030828ff"
	for _, stored := range []string{written, "0101" + "0102030405060708" + "0c030828ff", "0201" + "0102030405060708" + "02" + "0c030828ff"} {
		b, _ := hex.DecodeString(stored)
		var s shuffled
		if err := s.decode(b); err != nil || s.settings != 12 || hex.EncodeToString(s.append(nil)) != written {
			t.Errorf("%s is decoded as %+v, %v", stored, s, err)
		}
	}
}
