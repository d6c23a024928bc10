package pastsql

import (
	"testing"
	"time"
)

var testNow = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

func TestNowIncludesTheCurrentMillisecond(t *testing.T) {
	r, err := ParseRange("", "", testNow.Add(time.Microsecond))
	if want := testNow.UnixMilli() + 1; err != nil || r.ToMillis() != want || r.FromMillis() != want-defaultSpan.Milliseconds() {
		t.Errorf("%+v, %v", r, err)
	}
}

func FuzzParseRange(f *testing.F) {
	f.Add("7d", "")
	f.Add("0001-01-01", "9999-12-31T23:59:59.9999-23:00")
	f.Add("1893585580000", "start")
	f.Fuzz(func(t *testing.T, from, to string) {
		if r, err := ParseRange(from, to, testNow); err == nil && (r.FromMillis() < 0 || r.ToMillis() < r.FromMillis() || r.ToMillis() > maxMillis) {
			t.Errorf("%q and %q give %+v", from, to, r)
		}
	})
}
