package pastsql

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/windows"
)

// defaultSpan is the length of a range whose start is not given.
const defaultSpan = 24 * time.Hour

// Unix milliseconds must be between the years 1973 and 9999. A smaller number is more likely a time in
// seconds, or a date without its dashes, and would silently select a range in 1970.
const minMillis, maxMillis = 100_000_000_000, 253_402_300_799_999

// Range is the times that a query reads, in whole milliseconds.
type Range struct {
	windows.Span
	// Measured says that the times are those of measurement, and not those of arrival.
	Measured bool
	// Arrival says that the user has asked for the arrival time. With neither, the rows of windows in a topic
	// go by their window's time, and all other records by their arrival.
	Arrival bool
}

// The values of the parameter by.
const ByArrival, ByMeasured = "arrival", "measured"

// ParseBy parses the parameter by, which may be empty, and returns [Range.Measured].
func ParseBy(text string) (measured bool, err error) {
	if text != "" && text != ByArrival && text != ByMeasured {
		return false, fmt.Errorf("%w: invalid value %.20q for 'by'; use arrival or measured", device.ErrArgument, text)
	}
	return text == ByMeasured, nil
}

// ParseRange parses the parameters from and to, either of which may be empty.
func ParseRange(from, to string, now time.Time) (Range, error) {
	end, err := ParseTime("to", cmp.Or(to, "now"), now)
	if err != nil {
		return Range{}, err
	}

	start := max(end-defaultSpan.Milliseconds(), 0)
	if from != "" {
		if start, err = ParseTime("from", from, now); err != nil {
			return Range{}, err
		}
	}

	if end < start {
		return Range{}, fmt.Errorf("%w: the range ends at %s, before it begins at %s; choose a 'from' that is earlier than 'to'", device.ErrArgument, AppendTime(nil, end), AppendTime(nil, start))
	}
	return Range{Span: windows.SpanOfMillis(start, end)}, nil
}

// ParseTime returns a time in Unix milliseconds. It rounds up, which selects the same arrival times
// at either end of a range.
func ParseTime(name, text string, now time.Time) (int64, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil && (ms == 0 || ms >= minMillis && ms <= maxMillis) {
		return ms, nil
	}
	t, err := pasttime.Parse(text, now)
	if err != nil {
		return 0, fmt.Errorf("%w: invalid value %.40q for '%s'; use Unix milliseconds, %w", device.ErrArgument, text, name, err)
	}
	return min(max(t.Add(time.Millisecond-1).UnixMilli(), 0), maxMillis), nil
}

// AppendTime appends a time with a fixed number of digits, because pandas infers the format of a
// column from its first value.
func AppendTime(b []byte, ms int64) []byte {
	// Package time formats RFC 3339 several times faster than a layout with milliseconds.
	t := time.UnixMilli(ms).UTC()
	b, ms = t.AppendFormat(b, time.RFC3339), int64(t.Nanosecond()/1e6)
	return append(b[:len(b)-len("Z")], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10), 'Z')
}

// TimeText is a time in a request body, which may be a JSON string or a number.
type TimeText string

// UnmarshalJSON keeps any value that is not a string as its text, for parseTime to judge.
func (t *TimeText) UnmarshalJSON(b []byte) error {
	if json.Unmarshal(b, (*string)(t)) != nil {
		*t = TimeText(b)
	}
	return nil
}
