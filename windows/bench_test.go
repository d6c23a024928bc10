package windows

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// benchKeys is a partition's share of 100,000 devices over 8 partitions.
const benchKeys = 12500

var benchAggregates = []Aggregate{{Kind: CountAll}, {Kind: Sum}, {Kind: Min}, {Kind: Max}}

type benchInput struct {
	keys   [][]byte
	order  []uint32
	values []Value
}

func newBenchInput() *benchInput {
	r := rand.New(rand.NewPCG(1, 2))
	in := &benchInput{}
	for i := range benchKeys {
		in.keys = append(in.keys, testKey(i))
	}
	for range 1 << 16 {
		in.order = append(in.order, uint32(r.IntN(benchKeys)))
		in.values = append(in.values, FloatOf(20+10*r.Float64()))
	}
	return in
}

func benchOperator(b *testing.B, size, hop Tick) *Operator {
	o, err := New(Options{Window: Window{Size: size, Hop: hop, Origin: Origin}, Aggregates: benchAggregates})
	if err != nil {
		b.Fatal(err)
	}
	return o
}

// BenchmarkAdd is a record a device and second into windows of a minute, with
// their firing.
func BenchmarkAdd(b *testing.B) {
	in := newBenchInput()
	o := benchOperator(b, Minute, Minute)
	rows := 0
	emit := func(*Result) error { rows++; return nil }
	args := make([]Value, 1)
	ts := Tick(0)
	key := []byte("\x18device-00000\x00") // as fresh from the scanner: in the cache
	add := func(n int) {
		for i := range n {
			j := i & (1<<16 - 1)
			ts += Second / benchKeys
			args[0] = in.values[j&1023]
			for d, k := len(key)-2, in.order[j]; d > len(key)-7; d, k = d-1, k/10 {
				key[d] = byte('0' + k%10)
			}
			o.Add(int64(i), ts, key, args)
			if i&255 == 0 {
				_ = o.Fire(ts, emit)
			}
		}
	}
	add(3 * 60 * benchKeys)
	b.ReportAllocs()
	b.ResetTimer()
	add(b.N)
}

// BenchmarkMerge is a partial of each of 8 partitions for a group and second into
// windows of a minute, with their firing.
func BenchmarkMerge(b *testing.B) {
	in := newBenchInput()
	var partials [][]byte
	first, err := New(Options{Window: Window{Size: Second, Hop: Second}, Aggregates: benchAggregates, Partials: true})
	if err != nil {
		b.Fatal(err)
	}
	for i, v := range in.values[:10*1024] {
		first.Add(0, 0, in.keys[i%1024], []Value{v})
	}
	_ = first.Fire(1, func(r *Result) error { partials = append(partials, bytes.Clone(r.Partial)); return nil })
	o := benchOperator(b, Minute, Minute)
	emit := func(*Result) error { return nil }
	b.SetBytes(int64(len(partials[0])))
	b.ReportAllocs()
	b.ResetTimer()
	for i := range b.N {
		ts := Tick(i/(8*benchKeys)+1) * Second
		if _, err := o.Merge(int64(i), ts, in.keys[i%benchKeys], partials[i%1024]); err != nil {
			b.Fatal(err)
		}
		if i%benchKeys == 0 {
			_ = o.Fire(ts, emit)
		}
	}
}

// BenchmarkFire is the cost of a row of hopping windows: merging and finishing
// without adding, which is not timed. Filled says how many keys have a record
// in each hop.
func BenchmarkFire(b *testing.B) {
	for _, c := range []struct {
		name      string
		size, hop Tick
		percent   int
		partials  bool
	}{
		{"tumbling60", 60, 60, 100, false},
		{"hopping60by5", 60, 5, 100, false},
		{"hopping60by5fill40", 60, 5, 40, false},
		{"hopping60by5fill6", 60, 5, 6, false},
		{"hopping60by1fill11", 60, 1, 11, false},
		{"hopping10by5", 10, 5, 100, false},
		{"partials5", 5, 5, 100, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			in := newBenchInput()
			o := benchOperator(b, c.size*Second, c.hop*Second)
			o.opt.Partials = c.partials
			rows := 0
			emit := func(*Result) error { rows++; return nil }
			args := make([]Value, 1)
			ts := Tick(0)
			n := 0
			fill := func() {
				for k := range in.keys {
					if n++; n*2654435761>>7%100 < c.percent {
						args[0] = in.values[k]
						o.Add(int64(n), ts+1+Tick(k), in.keys[k], args)
					}
				}
				ts += c.hop * Second
			}
			for range 4 * c.size / c.hop {
				fill()
				_ = o.Fire(ts+1, emit)
			}
			b.ReportAllocs()
			b.ResetTimer()
			rows = 0
			for rows < b.N {
				b.StopTimer()
				fill()
				b.StartTimer()
				_ = o.Fire(ts+1, emit)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(rows), "ns/row")
			b.ReportMetric(float64(o.StateBytes())/float64(max(1, o.OpenKeys())), "B/key")
		})
	}
}

// BenchmarkOpen is a look at 12 open windows of 100,000 keys that all have a record in each hop.
func BenchmarkOpen(b *testing.B) {
	o := benchOperator(b, Minute, 5*Second)
	args := []Value{FloatOf(1)}
	for hop := range 12 {
		for k := range 100_000 {
			o.Add(0, Tick(hop)*5*Second+1, testKey(k), args)
		}
	}
	if err := o.Fire(55*Second+1, func(*Result) error { return nil }); err != nil {
		b.Fatal(err)
	}
	var open []Open
	for b.Loop() {
		open = o.Open(open[:0], 64)
	}
	if len(open) != 12 || open[0].Keys != 100_000 {
		b.Fatalf("%+v", open)
	}
}

// BenchmarkValues is a record of one of 12,500 devices into a minute of one group, for the
// aggregates that need more than totals.
func BenchmarkValues(b *testing.B) {
	in := newBenchInput()
	for _, a := range []Aggregate{{Kind: Count}, {Kind: CountDistinct}, {Kind: ApproxDistinct}, {Kind: PercentileDisc, Share: 0.95}, {Kind: ApproxPercentile, Share: 0.95}, {Kind: Lowest, Limit: 10}} {
		b.Run(a.Kind.String(), func(b *testing.B) {
			o, err := New(Options{Window: Window{Size: Minute, Hop: Minute, Origin: Origin}, Aggregates: []Aggregate{a}})
			if err != nil {
				b.Fatal(err)
			}
			emit := func(*Result) error { return nil }
			args, ts := make([]Value, 1), Tick(0)
			b.ReportAllocs()
			for i := range b.N {
				ts += Second / benchKeys
				if args[0] = in.values[i&(1<<16-1)]; !a.Kind.Numeric() {
					args[0] = StringOf(string(in.keys[in.order[i&(1<<16-1)]]))
				}
				o.Add(int64(i), ts, nil, args)
				if i&255 == 0 {
					_ = o.Fire(ts, emit)
				}
			}
		})
	}
}
