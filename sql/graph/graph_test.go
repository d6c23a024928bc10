package graph

import "testing"

func TestMeasurementsAreAddedUpAndDrawn(t *testing.T) {
	g := &Graph{MissingPartitions: 1}
	left, right, join := Place{0, 0, Reads}, Place{0, 1, Reads}, Place{0, 2, Computes}
	a := g.Add(Stage{Kind: Source, Title: "source a", Place: left})
	b := g.Add(Stage{Kind: Source, Title: "source b", Place: right, Details: []Detail{{"time", "arrival\ntime"}}})
	shuffled := g.Add(Stage{Kind: Shuffle, Title: "shuffle rows by id", Inputs: []int{b}})
	joined := g.Add(Stage{Kind: Join, Title: "join", Inputs: []int{a, shuffled}, Place: join})
	g.Add(Stage{Kind: Output, Title: "output o", Inputs: []int{joined}})
	half := Figures{RowsIn: 500, RowsOut: 1, RowsInPerSecond: 60.2, RowsOutPerSecond: 0.01, State: &State{Keys: 2, MemoryBytes: 768, SpilledBytes: 1 << 30}}
	g.Measure([]Measurement{{join, half}, {left, Figures{RowsIn: 7, RowsInPerSecond: 2.5}}, {join, half}})
	const want = `* source a
|   throughput  in 2.5 rows/s (7 in total), out 0 rows/s (0 in total)
| * source b
| |   time        arrival time
| * shuffle rows by id
|/
* join
|   throughput  in 120 rows/s (1000 in total), out 0.02 rows/s (2 in total)
|   state size  1.5 KiB in memory, 2.0 GiB spilled to disk, 4 keys
* output o
    throughput  0.02 rows/s (2 in total)

The figures are incomplete, because 1 of the partitions did not report.
`
	if got := g.Draw(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
