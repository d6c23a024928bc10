package syntax

import (
	"strings"
	"testing"
)

// scripts are texts of the whole language, of several statements each.
var scripts = []string{
	`CREATE TABLE meters (id nvarchar(max), at datetime, kwh float, n bigint, ok bit, tags array, [site info] record,);
CREATE TABLE sites (id bigint)
SELECT id FROM meters`,
	`WITH hot AS (SELECT deviceId, temp FROM tele WHERE temp > 50),
cold AS (SELECT deviceId, temp FROM tele WHERE temp < 0 UNION ALL (SELECT deviceId, temp FROM old UNION SELECT 'x', 1 FROM older)),
"both" AS (SELECT * FROM hot UNION SELECT * FROM cold)
SELECT * INTO alarms FROM "both";
SELECT COUNT(*) AS n INTO counts FROM cold GROUP BY TumblingWindow(minute, 1)
WITH next AS (SELECT a FROM b) SELECT a FROM next`,
	`SELECT a INTO o FROM x UNION SELECT a FROM y UNION ALL SELECT a FROM z SELECT b FROM x UNION SELECT b FROM y`,
	`(SELECT a FROM x) UNION (SELECT a FROM y)`,
	`SELECT e.deviceId, e.payload.info.*, c.ArrayValue.v, p.* FROM tele AS e TIMESTAMP BY at
CROSS APPLY GetArrayElements(e.channels) c OUTER APPLY GetRecordProperties(c.ArrayValue) AS p
LEFT OUTER JOIN twin t ON t.id = e.deviceId CROSS APPLY GetArrayElements(t.zones) AS z CROSS JOIN limits
WHERE GetArrayElement(e.list, 0).x.y > 1 AND LAST(r) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)).z = 2`,
}

func TestScriptsSurviveThePrinter(t *testing.T) {
	for _, text := range scripts {
		roundTrip(t, text, text)
	}
}

func mustParse(t *testing.T, text string) *Script {
	t.Helper()
	s, errs := Parse(text, &Options{})
	if errs != nil {
		t.Fatalf("%s: %v", text, errs)
	}
	return s
}

// sketch writes what goes together: statements by |, steps, unions by +.
func sketch(s *Script) string {
	var parts []string
	queries := func(list []*Select) string {
		var b strings.Builder
		for i, q := range list {
			switch {
			case q.Union:
				b.WriteString("+")
			case i > 0:
				b.WriteString(" ")
			}
			b.WriteString(q.From.Name)
			if q.Into != nil {
				b.WriteString(">" + q.Into.Name)
			}
		}
		return b.String()
	}
	for _, st := range s.Statements {
		text := ""
		for _, c := range st.With {
			text += c.Name + "(" + queries(c.Queries) + ") "
		}
		parts = append(parts, text+queries(st.Queries))
	}
	return strings.Join(parts, " | ")
}

func TestStepsUnionsAndQueries(t *testing.T) {
	for i, want := range []string{
		"meters",
		"hot(tele) cold(tele+old+older) both(hot+cold) both>alarms cold>counts | next(b) next",
		"x>o+y+z x+y",
		"x+y",
		"tele",
	} {
		if got := sketch(mustParse(t, scripts[i])); got != want {
			t.Errorf("script %d is %s, want %s", i, got, want)
		}
	}
	// A semicolon ends no WITH, and none is needed.
	for _, text := range []string{
		"WITH a AS (SELECT 1 FROM s) SELECT 1 FROM a SELECT 2 FROM a",
		"WITH a AS (SELECT 1 FROM s) SELECT 1 FROM a; SELECT 2 FROM a;;",
	} {
		if got := sketch(mustParse(t, text)); got != "a(s) a a" {
			t.Errorf("%s is %s", text, got)
		}
	}
}

func TestTables(t *testing.T) {
	tables := mustParse(t, scripts[0]).Tables
	if len(tables) != 2 || len(tables[0].Columns) != 7 {
		t.Fatalf("tables %+v", tables)
	}
	if c := tables[0].Columns[6]; c.Name != "site info" || c.Kind.String() != "record" {
		t.Errorf("last column %+v", c)
	}
}

func TestErrorsOfStatements(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"WITH a AS (SELECT 1 FROM s); SELECT 1 FROM a", "line 1, column 28: a SELECT must follow the WITH steps directly; remove the semicolon"},
		{"WITH a AS (SELECT 1 FROM s), SELECT 1 FROM a", "line 1, column 28: unexpected comma after the last WITH step; remove the comma"},
		{"WITH a AS (SELECT 1 FROM s) b AS (SELECT 1 FROM a)", "line 1, column 29: unexpected 'b'; expected a comma and another step, or SELECT"},
		{"WITH a AS (SELECT 1 FROM s) WITH b AS (SELECT 1 FROM a) SELECT 1 FROM b", "line 1, column 29: unexpected second WITH; write WITH once, and separate the steps with commas"},
		{"SELECT 1 INTO o FROM s UNION SELECT 1 INTO o FROM u", "line 1, column 44: INTO is not allowed after UNION; the INTO of the first SELECT applies to the whole union"},
		{"SELECT 1 FROM s; UNION SELECT 1 FROM u", "line 1, column 16: the semicolon ends the query before UNION; remove the semicolon"},
		{"SELECT 1 FROM s UNION u", "line 1, column 23: unexpected 'u'; expected SELECT"},
		{"SELECT 1 FROM s INTO o", "line 1, column 17: INTO is in the wrong place; expected INTO between SELECT and FROM"},
		{"SELECT 1 FROM s GROUP BY a WHERE a = 1", "line 1, column 28: WHERE is in the wrong place; expected WHERE before GROUP BY and HAVING"},
		{"SELECT 1 FROM s WHERE a = 1 b", "line 1, column 29: unexpected 'b'; expected another clause such as WHERE or GROUP BY, or the next SELECT"},
		{"CREATE s (a bigint)", "line 1, column 8: unexpected 's'; expected TABLE"},
		{"CREATE TABLE s (a bigint NOT NULL)", "line 1, column 26: unexpected 'NOT'; expected ',' or ')'"},
		{"CREATE TABLE s (a money)", "line 1, column 19: unexpected 'money'; expected bigint, float, nvarchar(max), datetime, bit, record or array"},
		{"CREATE TABLE s (a nvarchar(50)) SELECT a FROM s", "line 1, column 19: the type nvarchar(…) is not supported; expected nvarchar(max) (the types are bigint, float, nvarchar(max), datetime, bit, record or array)"},
		{"CREATE TABLE s (a datetime2) SELECT a FROM s", "line 1, column 19: the type datetime2 is not supported; expected datetime (the types are bigint, float, nvarchar(max), datetime, bit, record or array)"},
	} {
		expectErrors(t, c.text, c.want)
	}
}
