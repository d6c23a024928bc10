package civil

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Format is a pattern of PostgreSQL's to_char, such as YYYY-MM-DD HH24:MI.
type Format []piece

// piece is a placeholder, or text that stands for itself.
type piece struct {
	*placeholder        // nil for text
	text         string // as written; its case is that of the names of months and days
	bare         bool   // FM stands before the placeholder, which is then not padded
}

type placeholder struct {
	name   string
	width  int
	number func(time.Time) int
	word   func(time.Time) string // if number is nil
}

// placeholders has each name before the names that it begins with. Those without a function are not supported.
var placeholders = []placeholder{
	{"YYYY", 4, time.Time.Year, nil},
	{"YY", 2, func(t time.Time) int { return t.Year() % 100 }, nil},
	{"IYYY", 4, isoYear, nil},
	{"IW", 2, isoWeek, nil},
	{"ID", 1, isoWeekday, nil},
	{"Q", 1, quarter, nil},
	{"MONTH", 9, nil, func(t time.Time) string { return t.Month().String() }},
	{"MON", 3, nil, func(t time.Time) string { return t.Month().String()[:3] }},
	{"MM", 2, month, nil},
	{"WW", 2, func(t time.Time) int { return (t.YearDay() + 6) / 7 }, nil},
	{"W", 1, func(t time.Time) int { return (t.Day() + 6) / 7 }, nil},
	{"DAY", 9, nil, func(t time.Time) string { return t.Weekday().String() }},
	{"DY", 3, nil, func(t time.Time) string { return t.Weekday().String()[:3] }},
	{"DDD", 3, time.Time.YearDay, nil},
	{"DD", 2, time.Time.Day, nil},
	{"D", 1, func(t time.Time) int { return int(t.Weekday()) + 1 }, nil},
	{"HH24", 2, time.Time.Hour, nil},
	{"HH12", 2, hour12, nil},
	{"HH", 2, hour12, nil},
	{"MI", 2, time.Time.Minute, nil},
	{name: "SSSS"},
	{"SS", 2, time.Time.Second, nil},
	{"MS", 3, func(t time.Time) int { return t.Nanosecond() / 1e6 }, nil},
	{"US", 6, func(t time.Time) int { return t.Nanosecond() / 1e3 }, nil},
	{"AM", 2, nil, meridiem},
	{"PM", 2, nil, meridiem},
	{name: "TZ"}, {name: "OF"}, {name: "TH"}, {name: "TM"}, {name: "FF"}, {name: "FX"}, {name: "CC"}, {name: "RM"},
	{name: "AD"}, {name: "BC"}, {name: "A.M."}, {name: "P.M."}, {name: "J"}, {name: "Y"}, {name: "I"},
}

func hour12(t time.Time) int      { return (t.Hour()+11)%12 + 1 }
func meridiem(t time.Time) string { return t.Format("PM") }

// ParseFormat reads a pattern. Text in double quotes stands for itself.
func ParseFormat(pattern string) (f Format, err error) {
	begins := func(name string) bool {
		return len(pattern) >= len(name) && strings.EqualFold(pattern[:len(name)], name)
	}
	for pattern != "" {
		var p piece
		if p.bare = begins("FM"); p.bare {
			pattern = pattern[2:]
		}
		switch i := slices.IndexFunc(placeholders, func(h placeholder) bool { return begins(h.name) }); {
		case pattern == "":
		case pattern[0] == '"':
			p.text, pattern, _ = strings.Cut(pattern[1:], `"`)
		case i < 0:
			p.text, pattern = pattern[:1], pattern[1:]
		case placeholders[i].width == 0:
			return nil, errkind.Errorf(errkind.NotSupported,
				"the pattern has %s, which is not supported; use YYYY, MM, DD, HH24, MI, SS, Mon or Dy, and put other letters in double quotes", placeholders[i].name)
		default:
			p.placeholder = &placeholders[i]
			p.text, pattern = pattern[:len(p.name)], pattern[len(p.name):]
		}
		f = append(f, p)
	}
	return f, nil
}

// Append appends a time in the format.
func (f Format) Append(dst []byte, at windows.Tick) []byte {
	t := at.Time()
	for _, p := range f {
		if p.placeholder == nil {
			dst = append(dst, p.text...)
			continue
		}
		width := p.width
		if p.bare {
			width = 0
		}
		if p.number != nil {
			dst = fmt.Appendf(dst, "%0*d", width, p.number(t))
			continue
		}
		word := p.word(t)
		if p.text == p.name {
			word = strings.ToUpper(word)
		} else if p.text[0] >= 'a' {
			word = strings.ToLower(word)
		}
		dst = fmt.Appendf(dst, "%-*s", width, word)
	}
	return dst
}

// readParts are the placeholders that Parse can read, in the order of the arguments of time.Date.
var readParts = []string{"YYYY", "MM", "DD", "HH24", "MI", "SS", "MS", "US"}

// moreReadParts are the placeholders that only a lenient Parse can read.
var moreReadParts = []string{"YY", "MON", "MONTH", "HH12", "HH", "AM", "PM"}

// CheckReadable returns an error unless [Format.Parse] knows all placeholders of the format.
func (f Format) CheckReadable(lenient bool) error {
	known := readParts
	if lenient {
		known = slices.Concat(readParts, moreReadParts)
	}
	for _, p := range f {
		if p.placeholder != nil && !slices.Contains(known, p.name) {
			return fmt.Errorf("a time cannot be read with %s; use %s", p.name, strings.Join(known, ", "))
		}
	}
	return nil
}

// Parse reads a time in a format that is readable. Any character matches a separator, and the text may end
// early or go on after the pattern. With lenient, which stored pipelines lack, the text may have more blanks and
// fewer separators than the pattern, as in PostgreSQL.
func (f Format) Parse(s string, lenient bool) (windows.Tick, bool) {
	r := reading{parts: [...]int{1, 1, 1, 0, 0, 0, 0, 0}}
	ok := !lenient || !strings.Contains(strings.ToUpper(s), "B.C.")
	for i := 0; ok && i < len(f) && s != ""; i++ {
		switch p := f[i]; {
		case p.placeholder != nil && lenient:
			s, ok = r.read(p, strings.TrimLeft(s, " "))
			isTooLong := s != "" && isDigit(s[0]) && p.number != nil && (i+1 == len(f) || f[i+1].placeholder == nil)
			ok = ok && (!isTooLong || p.name == "US")
		case p.placeholder != nil:
			s, ok = r.read(p, s)
		case !lenient || len(p.text) != 1 || isAlphanumeric(p.text[0]) || !isAlphanumeric(s[0]):
			s = s[min(len(p.text), len(s)):]
		}
	}
	n := r.parts
	if r.halfDays {
		ok = ok && 1 <= n[3] && n[3] <= 12
		n[3] = n[3]%12 + r.afternoon
	}
	t := time.Date(n[0], time.Month(n[1]), n[2], n[3], n[4], n[5], n[6]*1e6+n[7]*1e3, time.UTC)
	return windows.TickOf(t), ok && n[0] > 0 && month(t) == n[1] && t.Day() == n[2] && t.Hour() == n[3] && t.Minute() == n[4]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isAlphanumeric(c byte) bool {
	return isDigit(c) || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// reading is what Parse has read so far.
type reading struct {
	parts     [8]int // as in readParts
	halfDays  bool   // the hour is from 1 to 12
	afternoon int    // 12 after PM
}

// read reads one placeholder, and returns the rest of the text.
func (r *reading) read(p piece, s string) (rest string, ok bool) {
	if p.word != nil {
		return r.readWord(p, s)
	}
	digits, _ := cutWhile(s[:min(p.width, len(s))], isDigit)
	n, err := strconv.Atoi(digits)
	switch p.name {
	case "YY": // from 1970 to 2069
		r.parts[0] = 1970 + (n+30)%100
	case "HH12", "HH":
		r.parts[3], r.halfDays = n, true
	case "MS", "US": // these are decimals of the seconds
		r.parts[slices.Index(readParts, p.name)] = n * int(math.Pow10(p.width-len(digits)))
	default:
		r.parts[slices.Index(readParts, p.name)] = n
	}
	return s[len(digits):], err == nil
}

// readWord is read for a month, AM or PM. It tries the words of twelve times that cover all of those.
func (r *reading) readWord(p piece, s string) (rest string, ok bool) {
	for i := range 12 {
		t := time.Date(2000, time.Month(i+1), 1, 12*(i%2), 0, 0, 0, time.UTC)
		word := p.word(t)
		if !strings.EqualFold(s[:min(len(word), len(s))], word) {
			continue
		}
		if strings.HasPrefix(p.name, "MON") {
			r.parts[1] = month(t)
		} else {
			r.halfDays, r.afternoon = true, t.Hour()
		}
		return s[len(word):], true
	}
	return s, false
}

// AppendOffset appends an offset from UTC as PostgreSQL writes it, such as +01 or +05:30.
func AppendOffset(dst []byte, offset windows.Tick) []byte {
	sign := '+'
	if offset < 0 {
		sign, offset = '-', -offset
	}
	dst = fmt.Appendf(dst, "%c%02d", sign, offset/windows.Hour)
	if minutes := offset % windows.Hour / windows.Minute; minutes != 0 {
		return fmt.Appendf(dst, ":%02d", minutes)
	}
	return dst
}

// literalTime matches the times that people write in a query, with or without leading zeros.
var literalTime = regexp.MustCompile(`^(\d{4})[-/](\d\d?)[-/](\d\d?)(?:[ T]+(\d\d?):(\d\d)(:\d\d(?:\.\d+)?)?)? *([-+A-Za-z].*)?$`)

// ParseLiteral reads a time such as 2026-1-31 8:00 +01. It returns the local time, and the offset or the name
// of a zone that follows it, or "".
func ParseLiteral(s string) (local windows.Tick, zone string, ok bool) {
	m := literalTime.FindStringSubmatch(strings.TrimSpace(s))
	if m == nil {
		if local, ok = windows.ParseTime(s); windows.HasOffset(s) {
			zone = "UTC"
		}
		return local, zone, ok
	}
	local, ok = windows.ParseExtendedTime(fmt.Sprintf("%s-%02s-%02s %02s:%02s%s", m[1], m[2], m[3], m[4], m[5], m[6]))
	return local, m[7], ok
}

// SuitsIntervals reports whether [Format.AppendInterval] knows all placeholders of the format.
func (f Format) SuitsIntervals() bool { return f.CheckReadable(false) == nil }

// AppendInterval appends an interval in the format. HH24 can be more than 23.
func (f Format) AppendInterval(dst []byte, i Interval) []byte {
	t := i.Ticks
	parts := [...]int64{ // in the order of readParts
		i.Months / 12, i.Months % 12, i.Days, int64(t / windows.Hour), int64(t / windows.Minute % 60), int64(t / windows.Second % 60),
		int64(t % windows.Second / windows.Millisecond), int64(t % windows.Second / windows.Microsecond),
	}
	for _, p := range f {
		switch {
		case p.placeholder == nil:
			dst = append(dst, p.text...)
		case p.bare:
			dst = strconv.AppendInt(dst, parts[slices.Index(readParts, p.name)], 10)
		case p.name == "DD" || p.name == "MS" || p.name == "US": // PostgreSQL counts their sign as a digit
			dst = fmt.Appendf(dst, "%0*d", p.width, parts[slices.Index(readParts, p.name)])
		default:
			dst = fmt.Appendf(dst, "%.*d", p.width, parts[slices.Index(readParts, p.name)])
		}
	}
	return dst
}
