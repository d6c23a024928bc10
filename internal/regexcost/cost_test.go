package regexcost

import (
	"strings"
	"testing"
)

func TestCompileRefusesCostlyPatterns(t *testing.T) {
	for pattern, want := range map[string]bool{
		`^(?i)[a-z一-龥]+-\pL{1,20}$`:            true,
		`(`:                                    false,
		strings.Repeat("a", 3000):              false,
		strings.Repeat("a{1000}", 30):          false,
		strings.Repeat(`\pL`, 300):             false,
		strings.Repeat(`[B-\x{0001e942}]`, 30): false,
		strings.Repeat("[B-\U0001e942]", 30):   false,
	} {
		if _, err := Compile(pattern); (err == nil) != want {
			t.Errorf("%.40s: %v", pattern, err)
		}
	}
}

func FuzzParsingIsNeverNegative(f *testing.F) {
	f.Add(`[a-\x{ffffffffff}-\x{-`)
	f.Fuzz(func(t *testing.T, pattern string) {
		if cost := Parsing(pattern); cost < 0 {
			t.Error(cost)
		}
	})
}
