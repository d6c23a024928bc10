package windows

import "strings"

// ParseTime reads an ISO 8601 date, or a date and a time, in the extended format of
// [ParseExtendedTime] or in the basic format, which has no separators: 20260315T103000Z.
func ParseTime(s string) (Tick, bool) {
	if t, ok := ParseExtendedTime(s); ok {
		return t, true
	}
	return parseBasicTime(s)
}

// RecognizeTime is [ParseTime] for a string that the query does not declare to be a time. Eight
// digits alone, such as 20260315, are then a number and not a date.
func RecognizeTime(s string) (Tick, bool) {
	// This check rules out most other strings at once.
	if len(s) < 10 || s[4] != '-' && s[8] != 'T' && s[8] != 't' && s[8] != ' ' {
		return 0, false
	}
	return ParseTime(s)
}

// HasOffset reports whether a text that [ParseTime] accepts ends with Z or an offset from UTC.
func HasOffset(s string) bool {
	const date = len("2006-01-02")
	return len(s) > date && strings.ContainsAny(s[date:], "Zz+-")
}

// parseBasicTime inserts the missing separators and parses the result, so that both formats have
// the same rules. Devices also mix the formats, as in 20260315T10:30:00.
func parseBasicTime(s string) (Tick, bool) {
	var buffer [64]byte
	const separators = 4
	if len(s) < 8 || len(s) > len(buffer)-separators || !isDigit(s[0]) {
		return 0, false
	}
	text := buffer[:0]
	if s[4] == '-' && len(s) >= 10 {
		text, s = append(text, s[:10]...), s[10:]
	} else {
		text, s = append(text, s[0], s[1], s[2], s[3], '-', s[4], s[5], '-', s[6], s[7]), s[8:]
	}
	if len(s) >= len("Thhmm") && isDigit(s[3]) {
		text, s = append(text, s[0], s[1], s[2], ':', s[3], s[4]), s[5:]
		if s != "" && isDigit(s[0]) {
			text = append(text, ':')
		}
	}
	return ParseExtendedTime(string(append(text, s...)))
}
