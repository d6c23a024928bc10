package pipelines

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// reading is a record for the models of operators. Its payload has the members t, deviceId, site, v
// and id.
type reading struct {
	source       string
	partition    int
	offset       int64
	t, arrival   windows.Tick
	device, site string
	v            int // 0 is written as null
	id           int // unique among all sources
}

// scene is the input of a property test: sources with the same number of partitions.
type scene struct {
	r          *rand.Rand
	partitions int
	sources    []string
	readings   []reading      // by time, partition and offset
	functions  spec.Functions // of the queries
	rigs       []*rig         // of the last run
}

// sceneDisorder is how far the time of a reading can be behind its arrival.
const sceneDisorder = 3 * windows.Second

// newScene makes readings of six devices and three sites on 1 to 8 partitions. Their times are
// whole seconds with ties, disorder and a few long gaps, and span about five minutes.
func newScene(seed uint64, sources ...string) *scene {
	r := rand.New(rand.NewPCG(seed, 35))
	s := &scene{r: r, partitions: 1 + int(seed%8), sources: sources}
	next := map[string]int64{}
	at := partitiontest.Base
	for id := range 240 {
		if at += windows.Tick(r.IntN(3)) * windows.Second; r.IntN(60) == 0 {
			at += 20 * windows.Second
		}
		device := r.IntN(6)
		e := reading{
			source: sources[r.IntN(len(sources))], partition: device % s.partitions, arrival: at, t: at - windows.Tick(r.IntN(4))*windows.Second,
			device: fmt.Sprint("d", device), site: fmt.Sprint("s", r.IntN(3)), v: r.IntN(10), id: id,
		}
		place := fmt.Sprint(e.source, e.partition)
		e.offset = next[place]
		next[place]++
		s.readings = append(s.readings, e)
	}
	slices.SortStableFunc(s.readings, func(a, b reading) int {
		return cmp.Or(cmp.Compare(a.t, b.t), a.partition-b.partition, cmp.Compare(a.offset, b.offset))
	})
	return s
}

// steps returns the records of one partition, with an idle tick in each long gap and at the end.
func (s *scene) steps(source string, of int) (steps []step) {
	mine := slices.DeleteFunc(slices.Clone(s.readings), func(e reading) bool { return e.source != source || e.partition != of })
	slices.SortFunc(mine, func(a, b reading) int { return cmp.Compare(a.offset, b.offset) })
	last := partitiontest.Base
	for _, e := range mine {
		if e.arrival-last > 10*windows.Second {
			steps = append(steps, step{tick: e.arrival - windows.Second})
		}
		v := "null"
		if last = e.arrival; e.v != 0 {
			v = fmt.Sprint(e.v)
		}
		steps = append(steps, step{record: &partition.Record{
			Offset: e.offset, Arrival: e.arrival, Key: []byte(e.device),
			Value: fmt.Appendf(nil, `{"t":%q,"deviceId":%q,"site":%q,"v":%s,"id":%d}`, e.t, e.device, e.site, v, e.id),
		}})
	}
	return append(steps, step{tick: partitiontest.Base + 30*windows.Day})
}

// sceneFaults are no faults, kills, lost stores, moves to a node with an older store, and kills
// with a budget that makes all state spill.
var sceneFaults = []faults{
	{every: 1 << 30, commit: 10},
	{every: 30, commit: 5, flush: 20},
	{every: 20, commit: 5, flush: 20, ending: lost},
	{every: 30, commit: 5, flush: 20, ending: moved},
	{every: 40, commit: 4, flush: 15, budget: 1},
}

// expect runs a query that writes INTO o under each of sceneFaults, and compares its rows, as JSON
// texts in any order, with those of a model. Any dead letter or late record is a difference.
func (s *scene) expect(t *testing.T, query string, want []string) {
	t.Helper()
	if len(want) == 0 {
		t.Fatalf("the model has no rows for %s", query)
	}
	want = slices.Sorted(slices.Values(want))
	for _, f := range sceneFaults {
		if got := s.run(t, query, f); !slices.Equal(got, want) {
			t.Logf("%s\n%d partitions, %+v", query, s.partitions, f)
			compare(t, want, got)
		}
	}
}

// run returns the sorted rows of a query. The cores of the shuffle topic get the records of their
// senders interleaved at random, so that their watermarks advance while rows arrive.
func (s *scene) run(t *testing.T, query string, f faults) (rows []string) {
	t.Helper()
	d := Definition{Name: "p", Query: query, Late: 2 * sceneDisorder, OutOfOrder: sceneDisorder, Early: windows.Hour, Functions: s.functions}
	return s.runSteps(t, d, s.steps, f)
}

// runSteps is run for any definition and input.
func (s *scene) runSteps(t *testing.T, d Definition, input func(source string, of int) []step, f faults) (rows []string) {
	t.Helper()
	const shuffles = 3
	apply := step{defs: []Definition{d}}
	var pending [shuffles][][]partition.Record // by partition of the shuffle topic, and by sender
	s.rigs = nil
	drive := func(g *rig, steps []step) {
		if !slices.Contains(s.rigs, g) {
			s.rigs = append(s.rigs, g)
		}
		var sent [shuffles][]partition.Record
		g.sent = func(o partition.Output) {
			to := int(o.Partition)
			switch {
			case o.Topic != "shuffle":
				rows = append(rows, strings.TrimPrefix(o.Topic+string(o.Value), "o"))
				return
			case !o.Placed:
				to = int(slices.Max(append(slices.Clone(o.Key), 0))) % shuffles // any function of the key
			}
			sent[to] = append(sent[to], partition.Record{Key: slices.Clone(o.Key), Value: slices.Clone(o.Value)})
		}
		g.crashing(s.r, steps, f)
		for to := range sent {
			pending[to] = append(pending[to], sent[to])
		}
	}
	for _, source := range s.sources {
		for p := range s.partitions {
			o := Options{Source: source, FromDevices: source == "devices", Partition: int32(p), Partitions: int32(s.partitions), SinglePartition: s.partitions == 1, Shuffles: []string{"shuffle"}, ShufflePartitions: shuffles}
			drive(newRig(t, o, f.budget), append([]step{apply}, input(source, p)...))
		}
	}
	var cores [shuffles]*rig
	for p := range cores {
		cores[p] = newRig(t, Options{Source: "shuffle", Merges: true, Partition: int32(p), Partitions: shuffles, Shuffles: []string{"shuffle"}, ShufflePartitions: shuffles}, f.budget)
		drive(cores[p], []step{apply})
	}
	for more := true; more; {
		more = false
		round := pending
		pending = [shuffles][][]partition.Record{}
		for p, g := range cores {
			if steps := interleave(s.r, round[p], int64(len(g.log))); len(steps) > 0 {
				more = true
				drive(g, steps)
			}
		}
	}
	slices.Sort(rows)
	return rows
}

// interleave merges the records of several senders at random, and numbers them from an offset on.
func interleave(r *rand.Rand, senders [][]partition.Record, offset int64) (steps []step) {
	var turns []int
	for i := range senders {
		turns = append(turns, slices.Repeat([]int{i}, len(senders[i]))...)
	}
	r.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
	for _, i := range turns {
		record := senders[i][0]
		record.Offset, senders[i] = offset+int64(len(steps)), senders[i][1:]
		steps = append(steps, step{record: &record})
	}
	return steps
}
