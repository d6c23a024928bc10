package historyapi

import (
	"testing"
	"time"
)

func TestNowIncludesTheCurrentMillisecond(t *testing.T) {
	r, err := parseRange("", "", testNow.Add(time.Microsecond))
	if want := testNow.UnixMilli() + 1; err != nil || r.to != want || r.from != want-defaultSpan.Milliseconds() {
		t.Errorf("%+v, %v", r, err)
	}
}

func FuzzParseRange(f *testing.F) {
	f.Add("7d", "")
	f.Add("0001-01-01", "9999-12-31T23:59:59.9999-23:00")
	f.Add("1893585580000", "start")
	f.Fuzz(func(t *testing.T, from, to string) {
		if r, err := parseRange(from, to, testNow); err == nil && (r.from < 0 || r.to < r.from || r.to > maxMillis) {
			t.Errorf("%q and %q give %+v", from, to, r)
		}
	})
}
