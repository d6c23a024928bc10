package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// withOver spells out a short OVER clause: @ stands for a duration.
func withOver(text string) string { return strings.ReplaceAll(text, "@", "LIMIT DURATION(hour, 1)") }

func TestErrorsOfAnalyticFunctions(t *testing.T) {
	const grouped = " FROM s GROUP BY Tumbling(second, 10)"
	for _, c := range []struct{ text, want string }{
		{"SELECT LAG(v) FROM s", "1:8 LAG needs LIMIT DURATION, which says how far back it looks; expected OVER (PARTITION BY … LIMIT DURATION(minute, 5))"},
		{"SELECT SUM(v) OVER (PARTITION BY a) FROM s", "1:8 SUM needs LIMIT DURATION"},
		{"SELECT LAG(v) OVER (PARTITION BY a ORDER BY t) FROM s", "1:45 LAG takes rows in the order of their times; remove ORDER BY"},
		{"SELECT LAG(v) OVER (LIMIT DURATION(second, 0)) FROM s", "1:27 the duration Duration(second, 0) is zero or negative"},
		{"SELECT LAG(v) OVER (LIMIT DURATION(day, 367)) FROM s", "1:27 the duration Duration(day, 367) is too long"},
		{"SELECT LAG() OVER (@), LAST(a, b, c) OVER (@) FROM s", "1:8 LAG is called with 0 arguments|1:46 LAST is called with 3 arguments"},
		{"SELECT LAG(v, k) OVER (@) FROM s", "1:15 the offset of LAG cannot be k; expected an integer from 1 to"},
		{"SELECT LAG(v, 9223372036854775807) OVER (@) FROM s", "1:15 the offset of LAG cannot be 9223372036854775807"},
		{"SELECT ISFIRST(month, 1) FROM s", "1:16 the unit of ISFIRST cannot be month; expected day, hour"},
		{"SELECT ISFIRST(minute, 0) FROM s", "1:24 the length of ISFIRST cannot be 0"},
		{"SELECT ISFIRST(minute, 1) OVER (@) FROM s", "1:39 the arguments of ISFIRST already give its interval"},
		{"SELECT COUNT(DISTINCT v) OVER (@) FROM s", "1:8 DISTINCT cannot be used with OVER (LIMIT DURATION …)"},
		{"SELECT SUM(*) OVER (@) FROM s", "1:8 SUM cannot take * as its argument"},
		{"SELECT TopOne() OVER (@) FROM s", "1:8 TopOne requires a sort order"},
		{"SELECT CollectTop(101) OVER (ORDER BY v @) FROM s", "1:19 the number of rows of CollectTop with LIMIT DURATION cannot be 101"},
		{"SELECT PERCENTILE_CONT(0.5) OVER (ORDER BY v @) FROM s", "1:8 PERCENTILE_CONT cannot be used with PARTITION BY, LIMIT DURATION or WHEN"},
		{"SELECT ABS(v) OVER (@) FROM s", "1:15 ABS does not take an OVER clause"},
		{"SELECT ANOMALYDETECTION(v) OVER (@) FROM s", "1:8 unknown function ANOMALYDETECTION; expected AnomalyDetection_SpikeAndDip or"},
		{"SELECT AnomalyDetection_ChangePoint(v, 0.95, 120) OVER (@) FROM s", "1:40 the confidence of AnomalyDetection_ChangePoint cannot be 0.95; expected a number from 1 to 100"},
		{"SELECT AnomalyDetection_ChangePoint(v, 95, 10001) OVER (@) FROM s", "1:44 the history size of AnomalyDetection_ChangePoint cannot be 10001"},
		{"SELECT AnomalyDetection_SpikeAndDip(v, 95, 9, 'up') OVER (@) FROM s", "1:47 the mode of AnomalyDetection_SpikeAndDip cannot be 'up'; expected 'spikes', 'dips' or"},
		{"SELECT LAG(LAST(v) OVER (@)) OVER (@) FROM s", "1:12 LAST cannot be used inside the analytic function LAG"},
		{"SELECT LAG(SUM(v)) OVER (@)" + grouped, "1:12 SUM cannot be used inside the analytic function LAG"},
		{"SELECT TopOne(v) OVER (ORDER BY LAG(v) OVER (@))" + grouped, "1:33 the analytic function LAG cannot be used inside the aggregate TopOne"},
		{"SELECT LAG(v) OVER (@)" + grouped, "1:8 LAG is computed for each row before GROUP BY, and is not a group key"},
		{"SELECT 1" + grouped + " HAVING ISFIRST(hour, 1) = 1", "1:54 ISFIRST is computed for each row before GROUP BY"},
		{"SELECT v FROM s TIMESTAMP BY LAST(t) OVER (@)", "1:30 the analytic function LAST cannot be used here"},
		{"SELECT LAG(v), foo(w), LAST(bar(v)) OVER (@) FROM s", "1:8 LAG needs LIMIT DURATION|1:16 unknown function foo|1:29 unknown function bar"},
		{"WITH a AS (SELECT v FROM s) SELECT LAG(w) OVER (@) FROM a", "1:40 the step a has no column w"},
		{"SELECT 1 FROM s JOIN r ON s.k = r.k AND LAG(r.v) OVER (@) > 1", "1:41 LAG uses columns of the JOIN or APPLY that it is part of"},
	} {
		_, err := Compile(withOver(c.text), Options{References: []string{"r"}})
		got := strings.Split(strings.NewReplacer("line ", "", ", column ", ":", ": ", " ").Replace(fmt.Sprint(err)), "\n")
		want := strings.Split(c.want, "|")
		for i := range want {
			if len(got) != len(want) || !strings.HasPrefix(got[i], want[i]) {
				t.Errorf("%s:\n got %q\nwant %q", c.text, got, want)
				break
			}
		}
	}
}

func TestAnalyticCallsShareOperatorsAndAvoidShuffles(t *testing.T) {
	for _, c := range []struct{ items, want string }{
		{"LAG(v) OVER (PARTITION BY deviceId @), lag(v) OVER (PARTITION BY deviceId @), MAX(v) OVER (PARTITION BY deviceId @)", "2 in place"},
		{"LAG(v) OVER (PARTITION BY site, deviceId @), ISFIRST(hour, 1) OVER (PARTITION BY deviceId, site)", "2 in place"},
		{"LAG(v) OVER (PARTITION BY site @), LAG(v) OVER (PARTITION BY deviceId @), ISFIRST(hour, 1)", "1 in place, 1 shuffled, 1 shuffled"},
		{"LAG(v) OVER (@ WHEN s = 'a'), LAG(v) OVER (@ WHEN s = 'A')", "2 shuffled"},
	} {
		queries, err := Compile(withOver("SELECT COALESCE("+c.items+") FROM devices"), Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range queries[0].Nodes() {
			if a, ok := n.Operator.(*Analytic); ok {
				got = append(got, fmt.Sprint(len(a.Calls), map[bool]string{false: " in place", true: " shuffled"}[n.Exchange]))
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %s", c.items, got, c.want)
		}
	}
}

func TestAnalyticResultsHaveTypes(t *testing.T) {
	queries, err := Compile(withOver(`SELECT LAG(CAST(v AS bigint), 1, 0.5) OVER (@), LAST(System.Timestamp()) OVER (@), LAG(v, 1, 0) OVER (@) AS untyped, ISFIRST(hour, 1),
		COUNT(*) OVER (@), AVG(v) OVER (@), SUM(CAST(v AS float)) OVER (@ WHEN v > 0), Collect(v) OVER (@), AnomalyDetection_ChangePoint(v, 80, 20) OVER (@) FROM s`), Options{})
	if err != nil {
		t.Fatal(err)
	}
	var got []windows.Kind
	for _, c := range queries[0].OutputColumns() {
		got = append(got, c.Kind)
	}
	if want := "[float datetime null bigint bigint float float array record]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestEveryPartOfAnAnalyticCallIsInThePlan(t *testing.T) {
	seen := map[string]string{}
	for _, item := range []string{
		"LAG(v) OVER (@)", "LAG(w) OVER (@)", "LAG(v, 2) OVER (@)", "LAG(v, 1, 0) OVER (@)", "LAG(v) OVER (@ WHEN v > 0)", "LAG(v) OVER (PARTITION BY v @)",
		"LAG(v) OVER (LIMIT DURATION(hour, 2))", "LAST(v) OVER (@)", "LASTVALUE(v) OVER (@)", "MIN(v) OVER (@)", "MAX(v) OVER (@)",
		"TopOne(v) OVER (ORDER BY v @)", "TopOne(v) OVER (ORDER BY v DESC @)", "AnomalyDetection_SpikeAndDip(v, 95, 9, 'dips') OVER (@)",
		"AnomalyDetection_SpikeAndDip(v, 95, 9, 'spikes') OVER (@)", "AnomalyDetection_SpikeAndDip(v, 95.5, 9, 'spikes') OVER (@)",
	} {
		queries, err := Compile(withOver("SELECT "+item+" AS x FROM s"), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if other, known := seen[queries[0].Hash()]; known {
			t.Errorf("%s and %s have the same hash", item, other)
		}
		seen[queries[0].Hash()] = item
	}
}

func TestTheNumberOfAnalyticCallsIsLimited(t *testing.T) {
	var calls []string
	for i := range maxAnalyticCalls + 1 {
		calls = append(calls, fmt.Sprintf("LAG(v) OVER (PARTITION BY k%d @) AS c%[1]d", i))
	}
	if _, err := Compile(withOver("SELECT "+strings.Join(calls[:8], ", ")+" FROM s"), Options{}); err != nil {
		t.Error(err)
	}
	if _, err := Compile(withOver("SELECT "+strings.Join(calls, ", ")+" FROM s"), Options{}); !strings.Contains(fmt.Sprint(err), "more than 64 analytic functions") {
		t.Errorf("got %v", err)
	}
}
