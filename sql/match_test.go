package sql

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/syntax"
)

func matching(clauses string) string {
	return "SELECT * FROM devices MATCH_RECOGNIZE (LIMIT DURATION(minute, 1) " + clauses + ") AS m"
}

func TestWrongPatternsAreRefused(t *testing.T) {
	const measure = "MEASURES A.v AS v "
	for clauses, want := range map[string]string{
		"PATTERN (A)":                    "needs MEASURES",
		measure:                          "needs PATTERN",
		measure + measure:                "two MEASURES clauses",
		"MEASURES A.v PATTERN (A)":       "AS and a name",
		"ORDER BY t":                     "remove ORDER BY",
		"ALL ROWS PER MATCH":             "is not supported",
		"AFTER MATCH SKIP PAST LAST ROW": "only AFTER MATCH SKIP TO NEXT ROW",
		"PATTERN (A+?)":                  "reluctant",
		"PATTERN (A |)":                  "a pattern variable",
		"PATTERN (A{3,2})":               "quantifier is not valid",
		"PATTERN (A{})":                  "quantifier is not valid",
		"PATTERN (PERMUTE(A, B))":        "list the orders",
		measure + "PATTERN (((A{999}){999}){999})":            "more than 1000 variables",
		measure + "PATTERN (A{9999999999})":                   "more than 1000 variables",
		measure + "PATTERN (A) DEFINE B AS v > 1":             "B, which is not in PATTERN",
		measure + "PATTERN (A) DEFINE A AS v > 1, a AS v > 2": "defined twice",
		measure + "PATTERN (A) DEFINE A AS Classifier() = 1":  "only in MEASURES",
		measure + ", 1 AS V PATTERN (A)":                      "two measures",
		"MEASURES MAX(A.v - B.v) AS v PATTERN (A B)":          "mixes the rows",
		"MEASURES MAX(MIN(v)) AS v PATTERN (A)":               "inside another aggregate",
		"MEASURES STDEV(v) AS v PATTERN (A)":                  "STDEV cannot be used",
		"MEASURES COUNT(DISTINCT v) AS v PATTERN (A)":         "DISTINCT cannot be used",
		"MEASURES COUNT(B.*) AS v PATTERN (A)":                "B is not in PATTERN",
		"MEASURES LAST(A.v, 1) AS v PATTERN (A)":              "LAST takes one argument",
		"MEASURES PREV() AS v PATTERN (A)":                    "PREV takes a column",
	} {
		if _, err := Compile(matching(clauses), Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", clauses, err, want)
		}
	}
}

func compileMatch(t *testing.T, text string) *Query {
	t.Helper()
	queries, err := Compile(text, Options{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return queries[0]
}

func TestAMisspelledPatternVariableGetsAWarning(t *testing.T) {
	q := compileMatch(t, matching("MEASURES Hot.gps.lat AS v PATTERN (Hot) DEFINE Hot AS Hto.v > $twin.tags.limit"))
	if len(q.Warnings) != 1 || !strings.Contains(q.Warnings[0].String(), "Hto is not a variable") {
		t.Errorf("warnings: %v", q.Warnings)
	}
}

func TestTheWordsOfPatternsRemainNames(t *testing.T) {
	q := compileMatch(t, "SELECT pattern, define measures, after AS match, prev, classifier FROM one pattern")
	if want := []string{"pattern", "measures", "match", "prev", "classifier"}; !slices.Equal(q.Columns, want) {
		t.Errorf("columns: %q", q.Columns)
	}
}

func TestPatternsShuffleOnlyIfTheyMust(t *testing.T) {
	for clauses, want := range map[string]bool{
		"PARTITION BY deviceId MEASURES FIRST(A.deviceId) AS k PATTERN (A+) DEFINE A AS v > PREV(v)": false,
		"PARTITION BY deviceId MEASURES A.deviceId AS k PATTERN (A | B)":                             true, // k can be NULL
		"PARTITION BY site MEASURES site AS k PATTERN (A)":                                           true,
	} {
		q := compileMatch(t, "SELECT k, COUNT(*) FROM ("+matching(clauses)+") s GROUP BY k, TumblingWindow(hour, 1)")
		if q.Shuffles() != want {
			t.Errorf("%s: shuffles is %t", clauses, !want)
		}
	}
}

func TestEachPartOfAPatternBelongsToItsPlan(t *testing.T) {
	text := matching("PARTITION BY k MEASURES MAX(A.v) AS v PATTERN (A B+) DEFINE B AS v > 7")
	plan := compileMatch(t, text).Input.Hash()
	for old, edited := range map[string]string{"minute": "hour", "BY k": "BY j", "MAX": "MIN", "A.v": "B.v", "B+": "B*", "B AS": "A AS", "7": "8"} {
		if compileMatch(t, strings.Replace(text, old, edited, 1)).Input.Hash() == plan {
			t.Errorf("%s instead of %s gives the same plan", edited, old)
		}
	}
}

func TestAConditionThatReadsALaterVariableGetsAWarning(t *testing.T) {
	for pattern, warns := range map[string]bool{"A B": true, "A | B": true, "B A": false, "(A B)+": false, "B? C A": false} {
		var warnings []syntax.Warning
		for _, n := range compileMatch(t, matching("MEASURES A.v AS v PATTERN ("+pattern+") DEFINE A AS A.v < B.v")).Nodes() {
			warnings = append(warnings, n.Warnings...)
		}
		if slices.ContainsFunc(warnings, func(w syntax.Warning) bool { return strings.Contains(w.Message, "B never comes before A") }) != warns {
			t.Errorf("%s: %v", pattern, warnings)
		}
	}
}
