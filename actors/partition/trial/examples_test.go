package trial

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// Each example of the dialect that runs gives the same rows from one partition and from three,
// and all of its rows can be explained.
func TestExamplesFromSeveralPartitions(t *testing.T) {
	text, err := os.ReadFile("../../../sql/testdata/examples.sql")
	if err != nil {
		t.Fatal(err)
	}
	ran := 0
	for _, query := range strings.Split(string(text), "-- Q")[1:] {
		name, query, _ := strings.Cut(query, "\n")
		d := definition(query)
		var rows [2][]string
		for i, partitions := range []int32{1, 3} {
			sources, outputs, err := Ends(&d, partitions)
			if err != nil {
				break // for a later release
			}
			inputs := map[string][]Record{}
			for _, s := range sources {
				inputs[s.Name] = telemetry(partitions)
			}
			r, err := Run(Options{Definition: d, Inputs: inputs, Partitions: partitions})
			if err != nil {
				t.Fatalf("Q%s, %d partitions: %v", name, partitions, err)
			}
			for _, output := range outputs {
				for _, row := range r.Outputs[output] {
					rows[i] = append(rows[i], fmt.Sprintf("%s %s %s", output, row.Key, row.Value))
					r.Why(output, row.Value)
				}
			}
			slices.Sort(rows[i])
			ran++
		}
		if !slices.Equal(rows[0], rows[1]) {
			t.Errorf("Q%s:\n%s\nfrom three partitions:\n%s", name, strings.Join(rows[0], "\n"), strings.Join(rows[1], "\n"))
		}
	}
	if ran < 20 {
		t.Errorf("%d of the examples ran", ran/2)
	}
}

// telemetry is that of five devices over two hours.
func telemetry(partitions int32) []Record {
	var all []Record
	for i := range 120 {
		at := windows.Tick(i)*(windows.Minute+windows.Second) + Start
		all = append(all, Record{Arrival: windows.Unset, Partition: int32(i%5) % partitions, Key: fmt.Append(nil, "d", i%5), Payload: fmt.Appendf(nil,
			`{"deviceId":"d%d","site":"s%d","t":%q,"temp":%d,"vib":%d,"power":%d,"seq":%d,"channels":[{"value":1},{"value":%d}]}`,
			i%5, i%2, at, 70+i%30, i%7, i%11, i, i)})
	}
	return all
}
