package pasttime

import (
	"testing"
	"time"
)

var now = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

func TestParse(t *testing.T) {
	for want, texts := range map[string][]string{
		"1970-01-01T00:00:00Z":    {"start", "36500d"},
		"2030-01-02T12:00:00Z":    {"now", "end", "0s"},
		"2030-01-02T10:30:00Z":    {"90m", "-1h30m", "2030-01-02 10:30", "2030-01-02T10:30:00", "2030-01-02t10:30z", "2030-01-02T11:30:00+01:00", "2030-01-02 11:30:00+01"},
		"2030-01-01T12:00:00Z":    {"1d", "-1d"},
		"2029-05-06T00:00:00Z":    {"2029-05-06"},
		"2029-05-06T01:02:03.25Z": {"2029-05-06T01:02:03.2500000Z"},
	} {
		for _, text := range texts {
			if got, err := Parse(text, now); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
				t.Errorf("%q: got %v, %v; want %s", text, got, err, want)
			}
		}
	}
	for _, text := range []string{"", "-", "--1h", "5", "noon", "10:30", "2030-02-30", "01/02/2030"} {
		if got, err := Parse(text, now); err == nil {
			t.Errorf("%q was accepted as %v", text, got)
		}
	}
}

func FuzzParseAgreesWithRFC3339(f *testing.F) {
	f.Add("-1d")
	f.Add("2030-01-02T11:30:00.5+01:00")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Parse(text, now)
		if want, invalid := time.Parse(time.RFC3339Nano, text); invalid == nil && (err != nil || !got.Equal(want)) {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	})
}
