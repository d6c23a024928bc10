package pipelines

import (
	"encoding/json"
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

// fleet runs a definition on some partitions of a source, and on one that merges their groups.
type fleet struct {
	t      *testing.T
	def    Definition
	cores  []*Core
	merges *Core
	next   []int64
	rows   []string
}

func newFleet(t *testing.T, query string, partitions int32) *fleet {
	t.Helper()
	f := &fleet{t: t, def: Definition{Name: "p", Query: query, Late: 5 * windows.Second, OutOfOrder: 2 * windows.Second, Early: windows.Minute}}
	o := Options{Source: "s", Partitions: partitions, SinglePartition: partitions == 1, Shuffles: []string{"shuffle"}, ShufflePartitions: 1, DeadLetter: "dead", Late: "late"}
	for p := range partitions {
		o.Partition = p
		f.cores = append(f.cores, f.core(o))
	}
	f.next = make([]int64, partitions)
	f.merges = f.core(Options{Source: "shuffle", Merges: true, Shuffles: []string{"shuffle"}, ShufflePartitions: 1, Partitions: 1})
	return f
}

func (f *fleet) core(o Options) *Core {
	f.t.Helper()
	c := New(o, 0)
	if _, err := c.Switch([]Definition{f.def}, 1, nil); err != nil {
		f.t.Fatal(err)
	}
	return c
}

func (f *fleet) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// apply gives a partition a reading that arrives some seconds after Base; the other is its own time.
func (f *fleet) apply(p int, device string, arrival, event float64) {
	f.t.Helper()
	at := func(s float64) windows.Tick { return partitiontest.Base + windows.Tick(s*1e7) }
	f.cores[p].Stamp(at(arrival), at(arrival))
	f.check(f.cores[p].Apply(&partition.Record{Offset: f.next[p], Arrival: at(arrival), Key: []byte(device),
		Value: fmt.Appendf(nil, `{"deviceId":%q,"site":"s%s","t":%q}`, device, device[len(device)-1:], at(event))}))
	f.next[p]++
}

// commit takes the rows, and hands on what is to be merged.
func (f *fleet) commit() {
	f.t.Helper()
	for _, c := range append(slices.Clone(f.cores), f.merges) {
		e := c.Take(&partition.Effects{Pool: partitiontest.SmallChunks{}})
		for i := range e.Len() {
			out := e.Output(i)
			if out.Topic != "shuffle" {
				f.rows = append(f.rows, string(out.Value))
				continue
			}
			f.check(f.merges.Apply(&partition.Record{Offset: f.merges.Position(), Key: out.Key, Value: out.Value}))
		}
	}
}

func (f *fleet) times(now float64) (all []PartitionTime) {
	for p, c := range append(slices.Clone(f.cores), f.merges) {
		if t, ok := c.Time("p", partitiontest.Base+windows.Tick(now*1e7)); ok {
			one := PartitionTime{Source: "s", Partition: int32(p), Time: t}
			if c == f.merges {
				one.Source, one.Partition = "shuffle", 0
			}
			all = append(all, one)
		}
	}
	return all
}

func (f *fleet) windows() string {
	f.t.Helper()
	queries, err := Compile(&f.def, len(f.cores) == 1)
	f.check(err)
	var b strings.Builder
	for i, s := range Overview(queries, f.times(0)) {
		if i > 0 {
			b.WriteString("then\n")
		}
		for _, w := range s.Windows {
			state := "open"
			if w.Closed {
				state = fmt.Sprintf("closed, %d rows", w.Rows)
			}
			fmt.Fprintf(&b, "%d-%d: %d records, %d keys, %s\n", (w.Start-partitiontest.Base)/windows.Second, (w.End-partitiontest.Base)/windows.Second, w.Records, w.Keys, state)
		}
	}
	return b.String()
}

func (f *fleet) want(want string) {
	f.t.Helper()
	if got := f.windows(); got != want {
		f.t.Errorf("got\n%swant\n%s", got, want)
	}
}

const perDevice = "SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, "

func TestWindowsOfSeveralPartitionsAreAddedUp(t *testing.T) {
	f := newFleet(t, perDevice+"TumblingWindow(second, 10)", 2)
	f.apply(0, "a1", 1, 1)
	f.apply(0, "a1", 2, 2)
	f.apply(0, "a2", 3, 3)
	f.apply(1, "b1", 4, 4)
	f.want("0-10: 4 records, 3 keys, open\n")
	f.apply(0, "a1", 13, 13)
	f.commit()
	f.want("0-10: 4 records, 3 keys, open\n10-20: 1 records, 1 keys, open\n") // partition 1 is not there yet
	f.apply(1, "b1", 16, 16)
	f.commit()
	f.want("0-10: 4 records, 3 keys, closed, 3 rows\n10-20: 2 records, 2 keys, open\n")
	if len(f.rows) != 3 {
		t.Errorf("%d rows: %q", len(f.rows), f.rows)
	}
}

func TestWindowsOfTwoStagesHaveWhatIsStillToBeMerged(t *testing.T) {
	f := newFleet(t, "SELECT site, COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY site, HoppingWindow(second, 20, 10)", 2)
	f.apply(0, "a1", 1, 1)
	f.apply(1, "b1", 2, 2)
	f.apply(1, "b2", 3, 3)
	f.want("-10-10: 3 records, -1 keys, open\n0-20: 3 records, -1 keys, open\n")
	f.apply(0, "a1", 13, 13)
	f.want("-10-10: 3 records, -1 keys, open\n0-20: 4 records, -1 keys, open\n10-30: 1 records, -1 keys, open\n")
	f.commit() // partition 0 has sent its first slice
	f.want("-10-10: 3 records, -1 keys, open\n0-20: 4 records, -1 keys, open\n10-30: 1 records, -1 keys, open\n")
	f.apply(1, "b1", 14, 14)
	f.commit()
	f.commit()
	f.want("-10-10: 3 records, 2 keys, closed, 2 rows\n0-20: 5 records, -1 keys, open\n10-30: 2 records, -1 keys, open\n")
	if len(f.rows) != 2 {
		t.Errorf("%d rows: %q", len(f.rows), f.rows)
	}
}

func TestStepsOverOneAnotherHaveTheirOwnWindows(t *testing.T) {
	f := newFleet(t, "WITH small AS ("+strings.Replace(perDevice, "INTO o ", "", 1)+"TumblingWindow(second, 10)) "+
		"SELECT deviceId, MAX(n) AS top INTO o FROM small GROUP BY deviceId, TumblingWindow(second, 20)", 1)
	for _, at := range []float64{1, 2, 11, 12, 13, 21} {
		f.apply(0, "a1", at, at)
	}
	f.commit()
	f.want("0-10: 2 records, 1 keys, closed, 1 rows\n10-20: 3 records, 1 keys, open\n20-30: 1 records, 1 keys, open\nthen\n0-20: 1 records, 1 keys, open\n")
	f.apply(0, "a1", 24, 24)
	f.commit()
	f.want("0-10: 2 records, 1 keys, closed, 1 rows\n10-20: 3 records, 1 keys, closed, 1 rows\n20-30: 2 records, 1 keys, open\nthen\n0-20: 2 records, 1 keys, closed, 1 rows\n")
}

// Whatever comes, closed windows have the records, groups and rows of the result topic.
func TestClosedWindowsAgreeWithTheirRows(t *testing.T) {
	seeds := uint64(10)
	if !soak.On() {
		seeds = 2
	}
	for name, q := range map[string]string{
		"tumbling": perDevice + "TumblingWindow(second, 10)", "hopping": perDevice + "HoppingWindow(second, 20, 5)",
		"having": perDevice + "HoppingWindow(second, 20, 5) HAVING COUNT(*) > 2",
		"over":   strings.Replace(perDevice, "BY t ", "BY t OVER deviceId ", 1) + "TumblingWindow(second, 10)",
		"sites":  "SELECT site, COUNT(*) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY site, HoppingWindow(second, 20, 5)",
	} {
		for seed := range seeds {
			f := newFleet(t, q, 3)
			r := rand.New(rand.NewPCG(seed, 7))
			at := 0.0
			for range 300 {
				at += r.Float64()
				f.apply(r.IntN(3), fmt.Sprintf("d%d", r.IntN(6)), at, at-5*r.Float64())
				if r.IntN(20) == 0 {
					f.commit()
				}
			}
			f.commit()
			f.commit()
			got := map[string][2]int64{}
			for _, row := range f.rows {
				var v struct {
					E string
					N int64
				}
				f.check(json.Unmarshal([]byte(row), &v))
				got[v.E] = [2]int64{got[v.E][0] + 1, got[v.E][1] + v.N}
			}
			queries, err := Compile(&f.def, false)
			f.check(err)
			closed := 0
			for _, w := range Overview(queries, f.times(at))[0].Windows {
				rows := got[w.End.String()]
				if !w.Closed {
					continue
				}
				closed++
				if w.Rows != rows[0] || name != "having" && (w.Records != rows[1] || w.Keys != rows[0]) {
					t.Fatalf("%s, seed %d: %+v, its rows say %v", name, seed, w, rows)
				}
			}
			if closed < 10 {
				t.Errorf("%s, seed %d: only %d closed windows", name, seed, closed)
			}
		}
	}
}

// The parts of a union are one step, to which each partition adds its records of each part.
func TestWindowsOfAUnionAreOneStep(t *testing.T) {
	f := newFleet(t, "WITH both AS (SELECT site AS g FROM s TIMESTAMP BY t UNION SELECT deviceId AS g FROM s TIMESTAMP BY t) "+
		"SELECT g, COUNT(*) AS n INTO o FROM both GROUP BY g, TumblingWindow(second, 10)", 2)
	f.apply(0, "a1", 1, 1)
	f.apply(1, "b1", 2, 2)
	f.want("0-10: 4 records, -1 keys, open\n")
	f.apply(1, "b1", 13, 13) // partition 1 has passed the slice, and not said so
	f.want("0-10: 4 records, -1 keys, open\n10-20: 2 records, -1 keys, open\n")
	f.commit()
	f.want("0-10: 4 records, -1 keys, open\n10-20: 2 records, -1 keys, open\n")
	f.apply(0, "a1", 13, 13)
	f.commit()
	f.commit()
	f.want("0-10: 4 records, 3 keys, closed, 3 rows\n10-20: 4 records, -1 keys, open\n")
}
