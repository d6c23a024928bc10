package windows

import (
	"testing"
	"time"
)

func TestTimesWithoutSeparators(t *testing.T) {
	for text, want := range map[string]string{
		"20260315":                     "2026-03-15",
		"20260315T1030":                "2026-03-15T10:30",
		"20260315T103005Z":             "2026-03-15T10:30:05",
		"20260315t103005,25+0130":      "2026-03-15T09:00:05.25",
		"20260315 103005.1234567-02":   "2026-03-15T12:30:05.1234567",
		"20260315T1030+02:00":          "2026-03-15T08:30",
		"20260315T10:30:05Z":           "2026-03-15T10:30:05",
		"2026-03-15T103005Z":           "2026-03-15T10:30:05",
		"20260229":                     "",
		"2026031":                      "",
		"202603151":                    "",
		"20260315103005":               "",
		"1773570605":                   "",
		"20260315T":                    "",
		"20260315T10300":               "",
		"20260315T2430":                "",
		"20260315T103060":              "",
		"20260315T1030055":             "",
		"2026-0315":                    "",
		"20260315T103005Z and so on …": "",
	} {
		wanted, valid := ParseExtendedTime(want)
		if got, ok := ParseTime(text); ok != valid || ok && got != wanted {
			t.Errorf("%q: got %v, %v; want %q", text, got.Time(), ok, want)
		}
	}
}

func TestEightDigitsAreOrderedAsANumber(t *testing.T) {
	for text, want := range map[string]Kind{"20260315": Bigint, "20260315T1030": Datetime, "2026-03-15": Datetime} {
		v := StringOf(text)
		if got := Ordering(&v); got.Kind() != want {
			t.Errorf("%s is ordered as %v, want %v", text, got.Kind(), want)
		}
	}
}

// Every time that is accepted must mean the same when the standard library writes it again, with
// or without separators.
func FuzzParseTime(f *testing.F) {
	for _, seed := range []string{"20260315", "20260315T103005.25+0130", "2026-03-15 10:30:05Z", "2026-03-15T1030"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, ok := ParseTime(text)
		if recognized, is := RecognizeTime(text); is != (ok && len(text) > 8) || is && recognized != at {
			t.Fatalf("RecognizeTime(%q) = %v, %v, but ParseTime gives %v, %v", text, recognized, is, at, ok)
		}
		if !ok {
			return
		}
		for _, layout := range []string{time.RFC3339Nano, "20060102T150405.999999999Z0700"} {
			if again, ok := ParseTime(at.Time().UTC().Format(layout)); !ok || again != at {
				t.Fatalf("%q is %v, which is %v after formatting it as %s", text, at, again, layout)
			}
		}
	})
}
