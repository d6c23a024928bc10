package migration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

func scriptOf(version rules, query string) *script {
	d := pipeline.Default()
	d.Name, d.Query = "p", query
	return readScript(d, version)
}

func TestWhichQueriesHaveACorrectedMeaning(t *testing.T) {
	t.Parallel()
	const (
		hourly = " INTO o FROM s GROUP BY deviceId, TumblingWindow(hour, 1)"
		held   = " HOLD Duration(hour, 1)"
	)

	// lastWrong is the newest version under which the query can have had other rows.
	for query, lastWrong := range map[string]rules{
		"SELECT COUNT(*) AS n, SUM(v) AS s, AVG(v) AS a" + hourly:                                                         0,
		"SELECT MAX(CAST(v AS float)) AS m" + hourly:                                                                      0,
		"SELECT v INTO o FROM s WHERE v > 3 AND unit = 'V'":                                                               0,
		"SELECT v INTO o FROM s TIMESTAMP BY t OVER deviceId":                                                             0,
		"SELECT TIME_AVG(v) AS a" + hourly + held:                                                                         0,
		"SELECT v INTO o FROM s WHERE ok = true":                                                                          1,
		"SELECT v INTO o FROM s WHERE began < ended":                                                                      1,
		"WITH a AS (SELECT *, LAG(v) OVER (LIMIT DURATION(hour, 1)) AS w FROM devices) SELECT $twin.tags.x INTO o FROM a": 3,
		"SELECT MIN(v) AS m" + hourly:                                                                                     3,
		"SELECT MAX(v) AS m" + hourly:                                                                                     4,
		"SELECT TopOne(v) OVER (ORDER BY v DESC) AS m" + hourly:                                                           4,
		"SELECT v INTO o FROM s TIMESTAMP BY t":                                                                           0,
		"SELECT v, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t":                                                  4,
		"SELECT INCREASE(v) AS used" + hourly + held:                                                                      6,
		"WITH a AS (SELECT INCREASE(v) AS u FROM s GROUP BY deviceId, TumblingWindow(hour, 1)" + held + ") SELECT u INTO o FROM a": 6,
		"SELECT TIME_AVG(v) AS a INTO o FROM devices GROUP BY deviceId, $twin.tags.tenant, TumblingWindow(hour, 1)" + held:         6,
		"SELECT a.v INTO o FROM s a JOIN r b ON a.began = b.began AND DATEDIFF(second, a, b) BETWEEN 0 AND 5":                      3,
	} {
		for version := rules(1); version <= newestRules; version++ {
			s := scriptOf(version, query)
			if found := s.corrections(); s.refusal != nil || (len(found) > 0) != (version <= lastWrong) {
				t.Errorf("%s under version %d has %d corrections, and the error %v", query, version, len(found), s.refusal)
			}
		}
	}
}

func TestALegitimateOldMeaningGetsItsReplacement(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version     rules
		query, want string
	}{
		{1, "SELECT s INTO o FROM s WHERE REGEXMATCH(s, 'ab') = 1", "REGEXMATCH(s, '(?-i)ab') > 0"},
		{1, "SELECT REGEXMATCH(s, '[0-9]+') AS m INTO o FROM s", "SIGN(REGEXMATCH(s, '[0-9]+'))"},
		{1, `SELECT s INTO o FROM s WHERE REGEXMATCH(s, '\d+') > 0`, ""},
		{1, "SELECT s INTO o FROM s WHERE REGEXMATCH(s, '(?i)ab') = 0", ""},
		{2, "SELECT s INTO o FROM s WHERE REGEXMATCH(s, 'ab') = 1", ""},
		{1, "SELECT *, v*2 AS v INTO o FROM s", "SELECT v * 2 AS v, *"},
		{1, "SELECT *, v*2 AS w, v AS v INTO o FROM s", ""},
		{4, "SELECT a.$time AS t INTO o FROM devices a", "a.[$time]"},
		{5, "SELECT a.$time AS t INTO o FROM devices a", ""},
		{5, "SELECT a.[$time] AS t INTO o FROM devices a", "a.$time"},
		{4, "SELECT a.[$time] AS t, nested.$time AS u INTO o FROM devices a", ""},
		{6, "SELECT a.$tags.site AS site INTO o FROM devices a", "a.[$tags]"},
		{6, "SELECT a.[$tags] AS v INTO o FROM devices a", ""},
		{7, "SELECT a.[$tags].site AS site INTO o FROM devices a", "a.$tags"},
		{7, "SELECT a.$tags.site AS site, [$tags] AS v INTO o FROM devices a", ""},
	} {
		got := scriptOf(c.version, c.query).suspension()
		if (got == "") != (c.want == "") || (c.want != "" && !strings.Contains(got, "with "+c.want+" instead")) {
			t.Errorf("%s under version %d: got %q, want the replacement %q", c.query, c.version, got, c.want)
		}
	}
}

func TestAQueryThatNoLongerCompilesHasAStandIn(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"SELECT a.$tags.site AS site, COUNT(*) AS n INTO o\nFROM s a GROUP BY a.$tags.site, TumblingWindow(hour, 1)": "SELECT a.[$tags].site AS site, COUNT(*) AS n INTO o\nFROM s a GROUP BY a.[$tags].site, TumblingWindow(hour, 1)",
		"SELECT v INTO o FROM s TIMESTAMP BY COALESCE(e.ArrayValue.t, t) CROSS APPLY GetArrayElements(list) e":       "SELECT v INTO o FROM s TIMESTAMP BY COALESCE([e.ArrayValue.t], t) CROSS APPLY GetArrayElements(list) e",
	} {
		s := scriptOf(5, query)
		if got := s.definition.Former.StandIn; got != want || len(s.queries) != 1 || s.suspension() == "" {
			t.Errorf("%s has the stand-in %q, and the suspension %q", query, got, s.suspension())
		}
	}
}

func TestWhichQueriesMeetTheNewZoneRules(t *testing.T) {
	t.Parallel()
	reached := windows.TickOf(time.Date(2027, time.January, 9, 0, 0, 0, 0, time.UTC))
	const count = "SELECT COUNT(*) AS n INTO o FROM s GROUP BY "

	for query, want := range map[string]string{
		count + "TumblingWindow(month, 1, 'America/Vancouver')":            "2026-12-01T07:00",
		count + "TumblingWindow(day, 1, 'America/Vancouver')":              "2026-11-02T07:00",
		count + "TumblingWindow(hour, 1, 'America/Vancouver')":             "",
		count + "TumblingWindow(month, 1, 'Europe/Rome')":                  "",
		count + "TumblingWindow(month, 1, 'America/Bogota')":               "",
		"SELECT t AT TIME ZONE 'America/Vancouver' AS local INTO o FROM s": "2026-11-01T09:00",
		"SELECT t AT TIME ZONE 'Europe/Rome' AS local INTO o FROM s":       "",
		"SELECT t AT TIME ZONE zone AS local INTO o FROM s":                "2022",
	} {
		s := scriptOf(newestRules, query)
		got := ""
		if first := min(s.firstMovedEdge(firstZones, reached), s.firstChangedTime(firstZones)); first <= reached {
			got = first.String()
		}
		if s.refusal != nil || !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s differs from %q on, want %q; its error is %v", query, got, want, s.refusal)
		}
	}
}

func TestNewZoneRulesHaveAStep(t *testing.T) {
	t.Parallel()
	namesRules := func(s step) bool { return strings.HasSuffix(s.what, timezone.Version()) }
	if !slices.ContainsFunc(steps(), namesRules) {
		t.Errorf("no step leads to the time zone rules %s; add changeZones(%q) at the end of the steps", timezone.Version(), newestZones)
	}
}

func TestTheCauseOfASuspensionIsShort(t *testing.T) {
	t.Parallel()
	var calls []string
	for i := range 300 {
		calls = append(calls, fmt.Sprintf("REGEXMATCH(REGEXMATCH(s, 'a%d'), 'b') = 1", i))
	}

	got := scriptOf(1, "SELECT s INTO o FROM s WHERE "+strings.Join(calls, " OR ")).suspension()
	if len(got) > 2000 || !strings.Contains(got, "further places") {
		t.Errorf("the cause has %d bytes: %.500s", len(got), got)
	}
}
