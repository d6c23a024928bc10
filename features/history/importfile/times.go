package importfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

const (
	// firstUnixSecond is the year 2000. A smaller number is more likely a row number or a spreadsheet's day.
	firstUnixSecond = 946_684_800
	// dateAndClock splits a time that is not ISO 8601 into the three parts of its date, and the parts of its clock.
	dateAndClock = `(?i)^(?:[a-z]+,? )??(\d{1,4}|[a-z]{3,9})[-./ ] ?(\d{1,2}|[a-z]{3,9})[-./, ] ?(\d{1,4})\.?` +
		`(?:(?:T|,? +)(\d{1,2})[:.](\d\d)(?:[:.](\d\d)(?:[.,](\d{1,9}))?)? ?(?:([ap])\.?m\.?)? ?(Z|UTC|GMT)? ?([-+]\d\d(?::?\d\d)?)?)?$`
)

// times reads the times of a file.
type times struct {
	zone  *timezone.Zone
	order string // of the day and the month
	// chosen is true if the user has chosen the order. Otherwise, shownBy is the date that shows it.
	chosen  bool
	shownBy string
	pattern *regexp.Regexp
	courses map[string]*course // by device
}

func newTimes(o *Options) *times {
	return &times{zone: o.Zone, order: o.Dates, chosen: o.Dates != "", pattern: regexp.MustCompile(dateAndClock), courses: map[string]*course{}}
}

// looksLikeTime reports whether a cell begins with a digit and has the separators of a date or a clock.
func looksLikeTime(cell string) bool {
	digits := len(cell) - len(strings.TrimLeft(cell, "0123456789"))
	return digits > 0 && digits+1 < len(cell) && (cell[digits] == ':' || strings.Count(cell, cell[digits:digits+1]) > 1 && strings.IndexByte("-./", cell[digits]) >= 0)
}

// withOffset replaces the abbreviation of a European zone at the end of a time. Others, such as CST and IST,
// stand for several zones.
func withOffset(text string) string {
	end := strings.LastIndexByte(text, ' ') + 1
	for hours, names := range []string{"WET", "CET MEZ WEST", "CEST MESZ EET", "EEST"} {
		if among(names, text[end:]) {
			return fmt.Sprintf("%s+%02d:00", text[:end], hours)
		}
	}
	return text
}

// split returns the parts that dateAndClock finds, or nil.
func (t *times) split(text string) []string {
	return t.pattern.FindStringSubmatch(withOffset(strings.Join(strings.Fields(text), " "))) // a clock can have a narrow space before AM
}

// survey learns the order of the day and the month from a date such as 31.01.2024.
func (t *times) survey(text, place string) error {
	if _, iso := windows.ParseTime(text); iso || t.chosen {
		return nil
	}
	p := t.split(text)
	if p == nil || len(p[1]) > 2 || !isDigits(p[2]) {
		return nil
	}
	var order string
	switch first, second := number(p[1]), number(p[2]); {
	case first > 12 && second <= 12:
		order = DayFirst
	case second > 12 && first <= 12:
		order = MonthFirst
	default:
		return nil
	}
	if t.order == "" {
		t.order, t.shownBy = order, fmt.Sprintf("%.40q on %s", text, place)
	} else if t.order != order {
		return fmt.Errorf("the date %.40q is %s, but %s is %s; write all dates in one way", text, order, t.shownBy, t.order)
	}
	return nil
}

func number(digits string) int {
	n, _ := strconv.Atoi(digits) // 0 for a part that is absent
	return n
}

// parse returns a time of a device in Unix milliseconds. utc says that a time without an offset is in UTC.
func (t *times) parse(text, device string, utc bool) (int64, error) {
	if whole, fraction, _ := strings.Cut(strings.Replace(text, ",", ".", 1), "."); isDigits(whole) && len(whole) != len("20060102") && (fraction == "" || isDigits(fraction)) {
		return unixTime(text, whole, fraction)
	}
	iso := text
	at, ok := windows.ParseTime(iso)
	if !ok {
		var err error
		if iso, err = t.toISO(text); err != nil {
			return 0, err
		}
		if at, ok = windows.ParseTime(iso); !ok {
			return 0, fmt.Errorf("the time %.60q does not exist%s", text, map[bool]string{true: " with --dates " + t.order}[t.chosen])
		}
	}
	switch {
	case windows.HasOffset(iso) || utc:
		return at.Millis(), nil
	case t.zone == nil:
		return 0, fmt.Errorf("the time %.60q does not say in which time zone it is; add --zone UTC, or a zone such as --zone Europe/Rome", text)
	}
	if t.courses[device] == nil {
		t.courses[device] = new(course)
	}
	at, err := t.courses[device].next(at, t.zone)
	if err != nil {
		return 0, fmt.Errorf("the time %.60q %w", text, err)
	}
	return at.Millis(), nil
}

// unixTime reads seconds, milliseconds, microseconds or nanoseconds, whose ranges since 2000 do not overlap.
func unixTime(text, whole, fraction string) (int64, error) {
	digits := len(strconv.Itoa(firstUnixSecond))
	if extra := len(whole) - digits; extra >= 0 && extra <= 10 && extra%3 < 2 {
		ms, _ := strconv.ParseInt((whole + fraction + "000")[:digits+extra%3+3], 10, 64) // at most 13 digits
		if ms >= firstUnixSecond*1000 {
			return ms, nil
		}
	}
	return 0, fmt.Errorf("the number %.40s is not a Unix time since the year 2000; if it is a spreadsheet's number for a date, format the column as dates and save the file again", text)
}

// toISO rewrites a date and a clock as ISO 8601.
func (t *times) toISO(text string) (string, error) {
	p := t.split(text)
	if p == nil {
		return "", fmt.Errorf("%.60q is not a time; use a form such as 2024-01-31T14:30:00Z, 31.01.2024 14:30 or Unix seconds", text)
	}
	year, month, day := p[3], p[2], p[1]
	switch {
	case len(p[1]) == 4 && isDigits(p[1]):
		year, day = p[1], p[3]
	case len(year) != 4 && (len(year) != 2 || !t.chosen):
		return "", fmt.Errorf("the date %.40q has no year of four digits; if it ends with the year, add --dates %s or --dates %s", text, DayFirst, MonthFirst)
	case !isDigits(p[2]):
	case !isDigits(p[1]) || t.order == MonthFirst:
		month, day = p[1], p[2]
	case t.order == "" && number(day) != number(month) && number(day) <= 12:
		return "", fmt.Errorf("the date %.40q can begin with the day or with the month, and no other date in the file tells; add --dates %s or --dates %s", text, DayFirst, MonthFirst)
	}
	if len(year) == 2 {
		year = "20" + year
	}
	hour := number(p[4])
	if p[8] != "" {
		if hour < 1 || hour > 12 {
			return "", fmt.Errorf("the time %.60q has AM or PM, but its hour is not from 1 to 12", text)
		}
		if hour %= 12; strings.EqualFold(p[8], "p") {
			hour += 12
		}
	}
	offset := strings.ReplaceAll(p[10], ":", "")
	if offset != "" {
		offset = offset[:3] + ":" + cmp.Or(offset[3:], "00")
	} else if p[9] != "" {
		offset = "Z"
	}
	return fmt.Sprintf("%s-%02d-%02dT%02d:%02d:%02d.%s%s", year, monthOf(month), number(day), hour, number(p[5]), number(p[6]), cmp.Or(p[7], "0"), offset), nil
}

// monthOf reads the number or the English name of a month. It returns 0 for any other text.
func monthOf(text string) int {
	for m := time.January; m <= time.December && !isDigits(text); m++ {
		if strings.HasPrefix(strings.ToLower(m.String()), strings.ToLower(text)) {
			return int(m)
		}
	}
	return number(text)
}

// course follows the local times of one device. When the clocks go back, an hour occurs twice, and only
// the order of the rows tells its two passes apart.
type course struct {
	last       windows.Tick // in UTC; 0 before the first row
	descending bool
	inTwice    bool // the last row is in an hour that occurs twice
	repeats    bool // the device has several rows with the same time
}

// next converts the local time of the next row. An error continues a sentence about that time.
func (c *course) next(local windows.Tick, zone *timezone.Zone) (windows.Tick, error) {
	first := zone.UTC(local)
	if zone.Local(first) != local {
		return 0, errors.New("does not exist in the zone, because the clocks were put forward; if the device ignores summer time, use a fixed zone such as --zone Etc/GMT-1 for UTC+1")
	}
	later := first + windows.Day
	second := local - (zone.Local(later) - later)
	at, twice := first, second > first && zone.Local(second) == local
	if twice && c.last != 0 && !c.inTwice { // the side from which the rows enter the hour
		c.descending = c.last > second
	}
	switch {
	case c.last == 0:
	case !twice && at == c.last:
		c.repeats = true
	case !twice:
		c.descending = at < c.last
	case c.descending && (second < c.last || second == c.last && c.repeats):
		at = second
	case !c.descending && (first < c.last || first == c.last && !c.repeats):
		at = second
	}
	if twice && c.inTwice && (at == c.last && !c.repeats || at != c.last && at < c.last != c.descending) {
		return 0, errors.New("occurs twice, because the clocks were put back, and the order of the rows does not tell which is meant; add offsets to the times of that hour")
	}
	c.last, c.inTwice = at, twice
	return at, nil
}
