package session

import (
	"testing"
)

func TestTheMistakesOfAStatementGetTheirSQLSTATE(t *testing.T) {
	// An expression that reads n fails while the query runs, and not in the binder.
	const fromTwoRows = " FROM generate_series(1, 2) n"

	for _, c := range []struct{ name, query, code string }{
		{name: "a mistake of grammar", query: "SELECT 1 +", code: "42601"},
		{name: "an unknown function", query: "SELECT nosuch(1)", code: "42883"},
		{name: "an operator with wrong types", query: "SELECT true + 1", code: "42883"},
		{name: "an argument with a wrong type", query: "SELECT sqrt(now())", code: "42883"},
		{name: "a condition that is no boolean", query: "SELECT 1 WHERE now()", code: "42804"},
		{name: "values without a common type", query: "SELECT coalesce(1, now())", code: "42804"},
		{name: "an impossible cast", query: "SELECT now()::boolean", code: "42846"},
		{name: "an invalid date", query: "SELECT 'x'::date", code: "22007"},
		{name: "an invalid interval", query: "SELECT 'x'::interval", code: "22007"},
		{name: "a time that misses its pattern", query: "SELECT to_timestamp('x', 'YYYY')", code: "22007"},
		{name: "an invalid number", query: "SELECT 'x'::int", code: "22P02"},
		{name: "invalid JSON", query: "SELECT '{'::json", code: "22P02"},
		{name: "a division by zero", query: "SELECT 1 / 0", code: "22012"},
		{name: "an impossible date", query: "SELECT make_date(2026, 13, 1)", code: "22008"},
		{name: "an overflow of a time", query: "SELECT now() + interval '9000 years'", code: "22008"},
		{name: "an overflow of an integer", query: "SELECT 2147483647 + 1", code: "22003"},
		{name: "a huge literal", query: "SELECT 1e999", code: "22003"},
		{name: "a subquery with two rows", query: "SELECT (SELECT n FROM generate_series(1, 2) n)", code: "21000"},
		{name: "an unknown zone", query: "SELECT now() AT TIME ZONE 'Nowhere'", code: "22023"},
		{name: "an unknown unit", query: "SELECT date_trunc('x', now())", code: "22023"},
		{name: "an unknown part of a time", query: "SELECT date_part('x', now())", code: "22023"},
		{name: "a column outside the groups", query: "SELECT v, count(*) FROM devices", code: "42803"},
		{name: "a window function in an aggregate", query: "SELECT sum(rank() OVER (ORDER BY v)) FROM devices", code: "42803"},
		{name: "a table that has an alias", query: "SELECT devices.v FROM devices d", code: "42P01"},
		{name: "an ambiguous column", query: "SELECT a FROM (SELECT 1 a) x, (SELECT 2 a) y", code: "42702"},
		{name: "an unknown column", query: "SELECT nosuch", code: "42703"},
		{name: "an unknown position", query: "SELECT 1 ORDER BY 2", code: "42703"},
		{name: "an unsupported clause", query: "SELECT v FROM devices GROUP BY ROLLUP (v)", code: "0A000"},
		{name: "an unsupported flag", query: "SELECT regexp_replace('a', 'a', 'b', 'z')", code: "0A000"},
		{name: "an unsupported pattern", query: "SELECT to_char(1, 'RN')", code: "0A000"},
		{name: "any other failure", query: "SELECT split_part('a', 'b', 0)", code: "22000"},
		{name: "an unknown relation", query: "SELECT 'nosuch'::regclass", code: "42P01"},

		{name: "an invalid number in a row", query: "SELECT ('x' || n)::int" + fromTwoRows, code: "22P02"},
		{name: "an invalid date in a row", query: "SELECT ('x' || n)::date" + fromTwoRows, code: "22007"},
		{name: "an overflow in a row", query: "SELECT 9223372036854775807 + n" + fromTwoRows, code: "22003"},
		{name: "a long string in a row", query: "SELECT repeat('x', 2000000 * n)" + fromTwoRows, code: "54000"},
		{name: "an unsupported flag in a row", query: "SELECT regexp_replace('a', 'a', 'b', 'z' || n)" + fromTwoRows, code: "0A000"},
		{name: "an unknown relation in a row", query: "SELECT ('x' || n)::regclass" + fromTwoRows, code: "42703"},
		{name: "any other failure in a row", query: "SELECT split_part('a', 'b', n - n)" + fromTwoRows, code: "22000"},
		{name: "two rows for a row", query: "SELECT (SELECT m FROM generate_series(1, 4) m WHERE m % 2 = n)" + fromTwoRows, code: "21000"},
		{name: "a failure in a join", query: "SELECT 1 FROM generate_series(1, 2) n JOIN generate_series(1, 2) m ON (n || 'x' || m)::int > 0", code: "22P02"},
		{name: "a long list", query: "SELECT array_agg(n) FROM generate_series(1, 10001) n", code: "54000"},

		{name: "a name that reads like an error", query: `SELECT "division by zero"`, code: "42703"},
		{name: "a value that reads like an error", query: "SELECT 'unknown function'::int", code: "22P02"},
	} {
		t.Run(c.name, func(t *testing.T) {
			newRig(t).expect(c.query, c.code+" I")
		})
	}
}
