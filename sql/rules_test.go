package sql

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func compileUnder(t *testing.T, rules windows.Rules, script string) *Query {
	t.Helper()
	queries, err := Compile(script, Options{Rules: rules, SinglePartition: true, References: []string{"ref"}})
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return queries[0]
}

// A query under the first rules keeps its ID, and knows that the newer rules give other rows.
func TestEachCorrectionIsNotedUnderTheFirstRules(t *testing.T) {
	// These scripts differ only by dead letters, or divide an element of an array that is a group key.
	unnoted := map[string]bool{"a1f330a5": true, "27959594": true, "a7d876d4": true}
	for _, c := range correctedScripts {
		q := compileUnder(t, windows.Rules1, c.script)
		if got := q.Hash()[:8]; got != c.hash {
			t.Errorf("%s has the hash %s, want %s", c.script, got, c.hash)
		}
		if want := c.want != c.legacy && !unnoted[c.hash]; want != (len(q.NewerRules) > 0) {
			t.Errorf("%s has the notes %q", c.script, q.NewerRules)
		}
	}
}

func TestOnlyAffectedQueriesNoteNewerRules(t *testing.T) {
	const join = "SELECT a.v FROM s a JOIN s b ON DATEDIFF(second, a, b) BETWEEN 0 AND 1 AND "
	for _, c := range []struct {
		rules        windows.Rules
		script, want string
	}{
		{windows.Rules1, "SELECT * FROM devices WHERE v > 3 AND site = 'north'", ""},
		{windows.Rules1, "SELECT v * 2 AS v, * FROM devices", ""},
		{windows.Rules1, "SELECT k, AVG(v) / 2 AS a, COUNT(*) AS n FROM s GROUP BY k," + byMinute, ""},
		{windows.Rules1, "SELECT *, v * 2 AS v FROM s", "hides"},
		{windows.Rules1, "SELECT v FROM s WHERE REGEXMATCH(v, 'a') = 1", "REGEXMATCH"},
		{windows.Rules1, "SELECT GetMetadataPropertyValue(devices, '[User].[a]') AS a FROM devices", "enrichments"},
		{windows.Rules3, "SELECT v FROM s WHERE REGEXMATCH(v, 'a') > 0", ""},
		{windows.Rules3, "SELECT MAX(v) AS a FROM s GROUP BY" + byMinute, "MIN and MAX"},
		{windows.Rules3, "SELECT MIN(v) OVER (LIMIT DURATION(hour, 1)) AS a FROM s", "MIN and MAX"},
		{windows.Rules3, "SELECT MAX(v * 2) AS a, MIN(LEN(v)) AS b, MAX(CAST(v AS float)) AS c FROM s GROUP BY" + byMinute, ""},
		{windows.Rules3, join + "a.k = b.k", "spellings"},
		{windows.Rules3, join + "a.deviceId = b.deviceId", ""},
		{windows.Rules3, "SELECT r.v FROM s JOIN ref r ON s.k = r.k", "spellings"},
		{windows.Rules3, "WITH a AS (SELECT *, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS w FROM devices) SELECT $twin.tags.x FROM a", "$twin"},
		{windows.Rules4, "SELECT MIN(v) AS a, MAX(v * 2) AS b FROM s GROUP BY" + byMinute, ""},
		{windows.Rules4, "SELECT TopOne() OVER (ORDER BY v) AS c FROM s GROUP BY" + byMinute, "order of a record's events"},
		{windows.Rules4, "SELECT MAX(v) AS a FROM s GROUP BY" + byMinute, "no number"},
		{windows.Rules4, "SELECT TopOne() OVER (ORDER BY v DESC) AS a FROM s GROUP BY" + byMinute, "after the numbers"},
		{windows.Rules5, "SELECT MAX(v) AS a FROM s GROUP BY" + byMinute, ""},
	} {
		q := compileUnder(t, c.rules, c.script)
		if got := strings.Join(q.NewerRules, "; "); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s under version %d has the notes %q, want %q", c.script, c.rules, got, c.want)
		}
		if c.rules == windows.Rules1 && len(q.Warnings) > 0 {
			t.Errorf("%s has warnings about rules that it does not follow: %v", c.script, q.Warnings)
		}
	}
}

func TestATwinThatNoStarCanCarryIsRefused(t *testing.T) {
	const lag = "SELECT *, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS w FROM "
	for _, script := range []string{
		"WITH a AS (" + lag + "s) SELECT $twin.tags.x FROM a",
		"WITH a AS (" + lag + "devices) SELECT COUNT(*) AS n FROM a GROUP BY $twin.tags.x," + byMinute,
		"WITH a AS (SELECT TopOne() OVER (ORDER BY v) AS r FROM devices GROUP BY" + byMinute + "), b AS (SELECT r.* FROM a) SELECT $twin.tags.x FROM b",
	} {
		if _, err := Compile(script, Options{}); err == nil || !strings.Contains(err.Error(), "have no twin; select $twin.tags.x in") {
			t.Errorf("%s: %v", script, err)
		}
	}
}
