package pipelines

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	spec "github.com/gemello/gemello/sql/pipeline"
)

// gzipper returns a function that compresses texts with one writer, which is costly to create.
func gzipper(t *testing.T) func(text string) string {
	w, err := gzip.NewWriterLevel(nil, gzip.BestSpeed)
	if err != nil {
		t.Fatal(err)
	}
	return func(text string) string {
		var b bytes.Buffer
		w.Reset(&b)
		if _, err := w.Write([]byte(text)); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress the text")
		}
		return b.String()
	}
}

func projection(name string, format spec.Format) Definition {
	return Definition{Name: name, Query: "SELECT v INTO " + name + " FROM s", Early: DefaultEarly, Format: format}
}

// outcome applies a payload and returns its rows. Of a late record or dead letter, it returns the
// reason, pipeline, event number and payload.
func (r *rig) outcome(value string) (list []string) {
	r.t.Helper()
	r.rows = nil
	r.apply(partition.Record{Offset: r.core.Position(), Arrival: partitiontest.Base, Key: []byte("d"), Value: []byte(value)})
	r.commit()
	for _, line := range r.rows {
		topic, row, _ := strings.Cut(line, ` "d" `)
		if topic == "dead" || topic == "late" {
			var letter struct {
				Reason, Pipeline, Payload, PayloadBase64 string
				Event                                    int
			}
			r.check(json.Unmarshal([]byte(row), &letter))
			binary, err := base64.StdEncoding.DecodeString(letter.PayloadBase64)
			r.check(err)
			row = fmt.Sprintf("%s/%s/%d %s%s", letter.Reason, letter.Pipeline, letter.Event, letter.Payload, binary)
		}
		list = append(list, topic+" "+row)
	}
	return list
}

func TestPipelinesWithDifferentFormatsShareASource(t *testing.T) {
	gz := gzipper(t)
	bomb, table, whole := gz(strings.Repeat(" ", 2<<20)), gz("v,w\n1,2\n3\n4,5\n"), gz(`{"v":1}`)
	cut := whole[:len(whole)-4]
	r := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	// The two pipelines over CSV share a timeline.
	r.plans([]Definition{projection("b", spec.CBOR), projection("c1", spec.CSV), projection("c2", spec.CSV), projection("j", spec.JSON)}, nil)
	for _, c := range []struct {
		value string
		want  []string
	}{
		{`{"v":1}`, []string{`dead malformed/b/0 {"v":1}`, `dead malformed//0 {"v":1}`, `j {"v":1}`}},
		{"\xa1av\x02", []string{`b {"v":2}`, "dead malformed//0 \xa1av\x02", "dead malformed/j/0 \xa1av\x02"}},
		{table, []string{"dead malformed/b/0 " + table, `c1 {"v":1}`, `c2 {"v":1}`, "dead malformed//2 3", `c1 {"v":4}`, `c2 {"v":4}`, "dead malformed/j/0 " + table}},
		{bomb, []string{"dead too_large//0 " + bomb}},
		{cut, []string{"dead malformed//0 " + cut}},
		{"", []string{"dead empty//0 "}},
	} {
		if got := r.outcome(c.value); !slices.Equal(got, c.want) {
			t.Errorf("%.40q:\n%.100q\nwant\n%.100q", c.value, got, c.want)
		}
	}
	var f partition.Figures
	r.core.Report(&f)
	var got []string
	for _, p := range f.Pipelines {
		got = append(got, fmt.Sprint(p.Name, " ", p.In, p.Malformed, p.TooLarge, p.DeadLetters))
	}
	if want := []string{"b 1 3 1 5", "c1 2 4 1 6", "c2 2 4 1 6", "j 1 3 1 5"}; !slices.Equal(got, want) {
		t.Errorf("records in, malformed, too large and dead letters: %q, want %q", got, want)
	}
}

func TestLateRecordsKeepTheirBytes(t *testing.T) {
	r := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	d := projection("p", spec.CSV)
	d.Query, d.OnLate = d.Query+" TIMESTAMP BY t", "side_output"
	r.plans([]Definition{d}, nil)
	const old = "1990-01-01T00:00:00Z"
	gz := gzipper(t)
	one := gz("t,v\n" + old + ",1\n")
	if got, want := r.outcome(one), []string{"late late/p/0 " + one}; !slices.Equal(got, want) {
		t.Errorf("a whole record: %q, want %q", got, want)
	}
	several := gz(fmt.Sprintf("t,v\r\n%s,1\r\n%s,2\r\n", partitiontest.Base, old))
	if got, want := r.outcome(several), []string{`p {"v":1}`, "late late/p/2 " + old + ",2"}; !slices.Equal(got, want) {
		t.Errorf("one of two events: %q, want %q", got, want)
	}
}

func TestCrashesLeaveTheRowsOfMixedFormats(t *testing.T) {
	gz := gzipper(t)
	all := shapes()
	defs := []Definition{all["hopping"], all["keyed"]}
	for _, name := range []string{"first", "second"} {
		d := all["hopping"]
		d.Name, d.Query, d.Format = name, strings.Replace(d.Query, "INTO hopping", "INTO "+name, 1), spec.CSV
		defs = append(defs, d)
	}
	r := rand.New(rand.NewPCG(1, 33))
	steps := stream(r, 120, [][]Definition{defs})
	for _, s := range steps {
		if s.record == nil {
			continue
		}
		var e struct {
			DeviceID, T string
			V           json.RawMessage
		}
		if json.Unmarshal(s.record.Value, &e) == nil && r.IntN(2) == 0 {
			s.record.Value = []byte("deviceId,t,v\n" + strings.Repeat(fmt.Sprintf("%s,%s,%s\n", e.DeviceID, e.T, e.V), 1+r.IntN(3)))
		}
		if r.IntN(2) == 0 {
			s.record.Value = []byte(gz(string(s.record.Value)))
		}
	}
	o := Options{Source: "s", SinglePartition: true}
	want := uncrashed(t, o, steps)
	for _, d := range defs {
		if !slices.ContainsFunc(want.rows, func(row string) bool { return strings.HasPrefix(row, d.Name+" ") }) {
			t.Fatalf("the pipeline %s has no rows: the test tests nothing", d.Name)
		}
	}
	for _, e := range []ending{kept, lost, moved} {
		compare(t, want.rows, crashed(t, o, r, steps, faults{ending: e, every: 12, commit: 4, flush: 15}).rows)
	}
}
