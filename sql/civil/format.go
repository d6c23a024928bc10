package civil

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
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
			return nil, fmt.Errorf("the pattern has %s, which is not supported; use YYYY, MM, DD, HH24, MI, SS, Mon or Dy, and put other letters in double quotes", placeholders[i].name)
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

// CheckReadable returns an error unless [Format.Parse] knows all placeholders of the format.
func (f Format) CheckReadable() error {
	for _, p := range f {
		if p.placeholder != nil && !slices.Contains(readParts, p.name) {
			return fmt.Errorf("a time cannot be read with %s; use %s", p.name, strings.Join(readParts, ", "))
		}
	}
	return nil
}

// Parse reads a time in a format that is readable. Any character matches a separator, and the text may end
// early or go on after the pattern.
func (f Format) Parse(s string) (windows.Tick, bool) {
	n := [...]int{1, 1, 1, 0, 0, 0, 0, 0}
	for _, p := range f {
		if p.placeholder == nil || s == "" {
			s = s[min(len(p.text), len(s)):]
			continue
		}
		digits, _ := cutWhile(s[:min(p.width, len(s))], func(c byte) bool { return '0' <= c && c <= '9' })
		if s = s[len(digits):]; digits == "" {
			return 0, false
		}
		if p.name == "MS" || p.name == "US" { // these are decimals of the seconds
			digits += strings.Repeat("0", p.width-len(digits))
		}
		n[slices.Index(readParts, p.name)], _ = strconv.Atoi(digits) // at most six digits
	}
	t := time.Date(n[0], time.Month(n[1]), n[2], n[3], n[4], n[5], n[6]*1e6+n[7]*1e3, time.UTC)
	return windows.TickOf(t), n[0] > 0 && month(t) == n[1] && t.Day() == n[2] && t.Hour() == n[3] && t.Minute() == n[4]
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

// AppendLength appends a length of time as PostgreSQL writes it, such as 2 days 03:04:05.5.
func AppendLength(dst []byte, t windows.Tick) []byte {
	days, rest := t/windows.Day, t%windows.Day
	if days != 0 {
		if dst = fmt.Appendf(dst, "%d day", days); days != 1 {
			dst = append(dst, 's')
		}
		if rest == 0 {
			return dst
		}
		dst = append(dst, ' ')
	}
	if rest < 0 {
		dst, rest = append(dst, '-'), -rest
	}
	return rest.Time().AppendFormat(dst, "15:04:05.999999")
}
