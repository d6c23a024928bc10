package sql

import (
	"strings"
	"testing"
)

// A number under TIMESTAMP BY is refused with the expression that reads it as the
// time that it means.
func TestNumbersUnderTimestampByHaveAHintThatHolds(t *testing.T) {
	for payload, want := range map[string]string{
		`{"t":1700000000}`:          "seconds, DATEADD(second, t, '1970-01-01T00:00:00Z')",
		`{"t":1700000000.0}`:        "seconds, DATEADD(second, t, '1970-01-01T00:00:00Z')",
		`{"t":1699999999.75}`:       "seconds, DATEADD(microsecond, t * 1000000, '1970-01-01T00:00:00Z')",
		`{"t":1700000000000}`:       "milliseconds, DATEADD(millisecond, t, '1970-01-01T00:00:00Z')",
		`{"t":1700000000000000}`:    "microseconds, DATEADD(microsecond, t, '1970-01-01T00:00:00Z')",
		`{"t":1700000000000000000}`: "nanoseconds, DATEADD(microsecond, t / 1000, '1970-01-01T00:00:00Z')",
		`{"t":"1700000000"}`:        "seconds, DATEADD(second, CAST(t AS bigint), '1970-01-01T00:00:00Z')",
		`{"t":"1699999999.5"}`:      "seconds, DATEADD(microsecond, CAST(t AS float) * 1000000, '1970-01-01T00:00:00Z')",
		`{"t":86400}`:               "",
		`{"t":0}`:                   "",
	} {
		hint := ""
		at := func(x string) string {
			q := compileOne(t, "SELECT 1 AS one FROM s TIMESTAMP BY "+x)
			s := NewScanner(q)
			if err := s.Scan([]byte(payload), &Envelope{}); err != nil {
				t.Fatal(err)
			}
			ts, ok := q.EventTime(s.Env(0))
			if !ok {
				hint = s.Env(0).Errors[0].Reason
				return ""
			}
			return ts.String()
		}
		if got := at("t"); got != "" {
			t.Errorf("%s is %s", payload, got)
		}
		unit, x, found := strings.Cut(hint, " since 1970, so write ")
		if !found {
			if want != "" || !strings.Contains(hint, "too small for a Unix time") {
				t.Errorf("%s: %s", payload, hint)
			}
			continue
		}
		if got := unit[strings.LastIndex(unit, " ")+1:] + ", " + x; got != want {
			t.Errorf("%s: %s\nwant %s", payload, got, want)
		}
		if got := at(x); !strings.HasPrefix(got, "2023-11-14T22:13:20.0") && !strings.HasPrefix(got, "2023-11-14T22:13:19.") {
			t.Errorf("%s: %s is %s", payload, x, got)
		}
	}
	q := compileOne(t, "SELECT 1 AS one FROM s TIMESTAMP BY t + 1")
	s := NewScanner(q)
	if err := s.Scan([]byte(`{"t":1700000000000000000}`), &Envelope{}); err != nil {
		t.Fatal(err)
	}
	if _, ok := q.EventTime(s.Env(0)); ok || !strings.Contains(s.Env(0).Errors[0].Reason, "(t + 1) / 1000,") {
		t.Errorf("%v", s.Env(0).Errors)
	}
}
