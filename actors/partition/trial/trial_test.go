package trial

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func definition(query string) pipeline.Definition {
	d := pipeline.Default()
	d.Name, d.Query = "trial", query
	return d
}

// records of payloads that arrive at their event time.
func records(payloads ...string) []Record {
	all := make([]Record, len(payloads))
	for i, p := range payloads {
		all[i] = Record{Arrival: windows.Unset, Payload: []byte(p)}
	}
	return all
}

func rows(list []Row) string {
	var b strings.Builder
	for _, r := range list {
		fmt.Fprintf(&b, "%s %s\n", r.Key, r.Value)
	}
	return b.String()
}

const sums = "SELECT d, SUM(v) AS total, System.Timestamp() AS ends INTO o FROM s TIMESTAMP BY t GROUP BY d, TumblingWindow(second, 10)"

func TestAllWindowsCloseAfterTheLastRecord(t *testing.T) {
	r, err := Run(Options{Definition: definition(sums), Inputs: map[string][]Record{"s": records(
		`{"d":"a","v":1,"t":"2000-01-01T00:00:01Z"}`,
		`{"d":"b","v":2,"t":"2000-01-01T00:00:02Z"}`,
		`{"d":"a","v":4,"t":"2000-01-01T00:00:10Z"}`,
		`{"d":"a","v":8,"t":"2010-01-01T00:00:10Z"}`,
	)}})
	if err != nil {
		t.Fatal(err)
	}
	want := `a {"d":"a","total":5,"ends":"2000-01-01T00:00:10.0000000Z"}
b {"d":"b","total":2,"ends":"2000-01-01T00:00:10.0000000Z"}
a {"d":"a","total":8,"ends":"2010-01-01T00:00:10.0000000Z"}
`
	if got := rows(r.Outputs["o"]); got != want || len(r.Refused)+len(r.Late) > 0 {
		t.Errorf("%s%v%v\nwant %s", got, r.Refused, r.Late, want)
	}
}

func TestRecordsArriveAtTheirEventTimeButInTheirOrder(t *testing.T) {
	d := definition("SELECT n, EventEnqueuedUtcTime AS at INTO o FROM s TIMESTAMP BY t")
	input := records(
		`{"n":1,"t":"2000-01-01T00:00:05Z"}`, `{"n":2,"t":"2000-01-01T00:00:03Z"}`, `{"n":3}`, `{"n":4,"t":"2000-01-01T00:00:09Z"}`)
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": input}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := rows(r.Outputs["o"]), ` {"n":1,"at":"2000-01-01T00:00:05.0000000Z"}
 {"n":2,"at":"2000-01-01T00:00:05.0000000Z"}
 {"n":4,"at":"2000-01-01T00:00:09.0000000Z"}
`; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	if len(r.Refused) != 1 || r.Refused[0].Record != 2 || r.Refused[0].Reason != "ts_invalid" || r.Refused[0].Source != "s" {
		t.Errorf("refused: %+v", r.Refused)
	}
	if r, err = Run(Options{Definition: d, Inputs: map[string][]Record{"s": input}, InOrder: true}); err != nil {
		t.Fatal(err)
	}
	if got := rows(r.Outputs["o"]); !strings.HasPrefix(got, ` {"n":2,"at":"2000-01-01T00:00:03.0000000Z"}`) || r.Refused[0].Record != 2 {
		t.Errorf("in order: %s%+v", got, r.Refused)
	}
}

func TestPartitionsGiveTheSameRows(t *testing.T) {
	d := definition("SELECT deviceId, COUNT(*) AS n INTO o FROM devices GROUP BY deviceId, TumblingWindow(second, 10)")
	for _, partitions := range []int32{0, 1, 3} {
		input := records(`{"v":1}`, `{"v":2}`, `{"v":3}`, `{"v":4}`, `[{"v":5},{"v":6}]`)
		for i := range input {
			input[i].Key = fmt.Append(nil, "d", i%2)
			input[i].Partition = int32(i%2) * min(partitions/2, 1)
		}
		r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"devices": input}, Partitions: partitions})
		if err != nil {
			t.Fatal(err)
		}
		got := rows(r.Outputs["o"])
		for _, row := range []string{`d0 {"deviceId":"d0","n":4}`, `d1 {"deviceId":"d1","n":2}`} {
			if strings.Count(got, row+"\n") != 1 || len(r.Outputs["o"]) != 2 {
				t.Errorf("%d partitions: %s, want %s", partitions, got, row)
			}
		}
	}
}

func TestWhyNamesTheRecordsOfAWindow(t *testing.T) {
	d := definition(strings.Replace(sums, "GROUP", "WHERE v < 100 GROUP", 1))
	d.OnOutOfOrder = "side_output"
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": records(
		`{"d":"a","v":1,"t":"2000-01-01T00:00:01Z"}`,
		`{"d":"a","v":100,"t":"2000-01-01T00:00:02Z"}`,
		`{"d":"b","v":2,"t":"2000-01-01T00:00:11Z"}`,
		`{"d":"a","v":3,"t":"2000-01-01T00:00:09Z"}`,
	)}})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Late) != 1 || r.Late[0].Record != 3 || r.Late[0].Reason != "out_of_order" {
		t.Errorf("late: %+v", r.Late)
	}
	for row, want := range map[string]string{
		string(r.Outputs["o"][0].Value):                     "record 1 of s",
		`{"d":"a","ends":"2000-01-01T00:00:10Z","total":4}`: "record 4 (event time 2000-01-01T00:00:09.0000000Z) was dropped or sent to the late topic as out_of_order",
		`{"d":"a","ends":"2000-01-01T00:00:10Z"}`:           "record 2 does not match the WHERE condition",
		`{"d":"c","ends":"2000-01-01T00:00:10Z"}`:           `no record of s is in the window of the group "c"`,
		`{"d":"b","ends":"2000-01-01T00:00:20.0000000Z"}`:   "record 3 of s",
		`{"ends":"2000-01-01T00:00:10Z"}`:                   "",
		`{"d":"a"}`:                                         "",
		`[]`:                                                "",
		`{"d":"a","ends":"soon"}`:                           "",
	} {
		if got := r.Why("o", []byte(row)); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", row, got, want)
		}
	}
}

// Of windows over windows, the records are rows of a step, and time is that of the first windows.
func TestWindowsOverWindows(t *testing.T) {
	r, err := Run(Options{Definition: definition(
		"WITH tens AS (SELECT d, SUM(v) AS v FROM s TIMESTAMP BY t GROUP BY d, TumblingWindow(second, 10)) " +
			"SELECT d, MAX(v) AS top, System.Timestamp() AS ends INTO o FROM tens GROUP BY d, TumblingWindow(minute, 1)"),
		Inputs: map[string][]Record{"s": records(
			`{"d":"a","v":1,"t":"2000-01-01T00:00:01Z"}`,
			`{"d":"a","v":2,"t":"2000-01-01T00:00:03Z"}`,
			`{"d":"a","v":2,"t":"2000-01-01T00:00:33Z"}`,
		)}})
	if err != nil {
		t.Fatal(err)
	}
	const row = `{"d":"a","top":3,"ends":"2000-01-01T00:01:00.0000000Z"}`
	if got := rows(r.Outputs["o"]); got != "a "+row+"\n" || len(r.Late) > 0 {
		t.Errorf("%s%v\nwant %s", got, r.Late, row)
	}
	if got := r.Why("o", []byte(row)); !strings.Contains(got, "rows of an earlier step") {
		t.Errorf("why: %q", got)
	}
}

func TestTheTimeOfARowIsThatOfItsColumn(t *testing.T) {
	r, err := Run(Options{Definition: definition(sums), Inputs: map[string][]Record{"s": records(`{"d":"a","v":1,"t":"2000-01-01T00:00:01Z"}`)}})
	if err != nil {
		t.Fatal(err)
	}
	if at, ok := r.Time("o", r.Outputs["o"][0].Value); !ok || at != Start+10*windows.Second {
		t.Errorf("%s, %v", at, ok)
	}
	for _, row := range []string{`{}`, `{"ends":"soon"}`, `[`} {
		if at, ok := r.Time("o", []byte(row)); ok {
			t.Errorf("%s is of %s", row, at)
		}
	}
}

func TestOptionsThatDoNotFitAreRefused(t *testing.T) {
	one := records(`{"t":"2000-01-01T00:00:01Z"}`)
	for name, c := range map[string]struct {
		o    Options
		want string
	}{
		"a source without records": {Options{Definition: definition(sums)}, "reads 's'"},
		"another source":           {Options{Definition: definition(sums), Inputs: map[string][]Record{"s": one, "x": one}}, "does not read 'x'"},
		"a partition too many":     {Options{Definition: definition(sums), Inputs: map[string][]Record{"s": {{Partition: 1}}}}, "partition 1"},
		"too many rows": {Options{Definition: definition("SELECT * INTO o FROM s"), Inputs: map[string][]Record{"s": records("{}", "{}", "{}")},
			MaxRows: 2}, "more than 2 rows"},
	} {
		if _, err := Run(c.o); !errors.Is(err, ErrOptions) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	var wrong *syntax.Error
	if _, err := Run(Options{Definition: definition("SELECT")}); !errors.As(err, &wrong) {
		t.Errorf("a query with a mistake: %v", err)
	}
}
