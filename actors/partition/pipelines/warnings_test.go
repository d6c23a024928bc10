package pipelines

import (
	"strings"
	"testing"

	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestTimePoliciesWithoutTimestampByAreReported(t *testing.T) {
	early := func(d *Definition) { d.Early = windows.Hour }
	for _, c := range []struct {
		query string
		set   func(*Definition)
		want  string
	}{
		{"SELECT v FROM devices", func(*Definition) {}, ""},
		{"SELECT v\nFROM devices", early, "line 2, column 6: the setting early has no effect"},
		{"SELECT v FROM topic", early, ""},
		{"SELECT v FROM topic", func(d *Definition) { d.OutOfOrder = d.Late }, "line 1, column 15: the setting delay has no effect"},
		{"SELECT COUNT(*) FROM topic GROUP BY TumblingWindow(hour, 1)", func(d *Definition) { d.Repair = windows.Day },
			"line 1, column 22: the setting repair corrects no late reading"},
		{"SELECT v FROM topic", func(d *Definition) { d.Late, d.OutOfOrder, d.OnEarly = 0, windows.Second, "drop" },
			"line 1, column 15: the settings late, out_of_order and on_early have no effect"},
		{"SELECT v INTO a FROM devices SELECT v INTO b FROM devices TIMESTAMP BY t", early, ""},
		{"WITH m AS (SELECT MAX(v) AS v FROM devices TIMESTAMP BY t GROUP BY TumblingWindow(second, 1)) SELECT MIN(v) FROM m GROUP BY TumblingWindow(hour, 1)", early, ""},
	} {
		d := spec.Default()
		d.Name, d.Query = "p", c.query
		c.set(&d)
		queries, err := Compile(&d, false)
		got := strings.Join(spec.Texts(Warnings(&d, queries)), "\n")
		if err != nil || !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, %v; want %q", c.query, got, err, c.want)
		}
	}
}

func TestLateAloneIsReportedWhereItMisleads(t *testing.T) {
	const hourly = " GROUP BY deviceId, TumblingWindow(hour, 1)"
	for _, c := range []struct {
		clauses          string
		late, outOfOrder windows.Tick
		want             string
	}{
		{"TIMESTAMP BY t" + hourly, windows.Minute, 0, "any device in its partition; to wait for such records, set delay to 1m"},
		{"TIMESTAMP BY t" + hourly, windows.Minute, windows.Second, ""},
		{"TIMESTAMP BY t" + hourly, spec.DefaultLate, 0, ""},
		{hourly, windows.Minute, 0, ""},
		{"TIMESTAMP BY t OVER deviceId" + hourly, windows.Minute, 0, ""},
		{"TIMESTAMP BY t OVER deviceId" + hourly + " HOLD Duration(hour, 1)", windows.Minute, 0, "the same OVER key"},
	} {
		d := spec.Default()
		d.Name, d.Query, d.Late, d.OutOfOrder = "p", "SELECT COUNT(*) FROM devices "+c.clauses, c.late, c.outOfOrder
		queries, err := Compile(&d, false)
		got := strings.Join(spec.Texts(LateAloneWarnings(&d, queries)), "\n")
		if err != nil || !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}
