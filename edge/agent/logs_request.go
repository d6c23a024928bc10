package agent

import (
	"bytes"
	"encoding/json"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/internal/regexcost"
)

const (
	maxLogItems = 64
	maxPattern  = 1024 // bytes of a regular expression
	// infoSeverity is the syslog severity of a line that does not begin with one, such as "<3>".
	infoSeverity = 6
)

// logsRequest is the payload of GetModuleLogs.
type logsRequest struct {
	items      []logItem
	gzip, json bool
}

// logItem selects modules and their lines.
type logItem struct {
	id string // a module's name, or else a regular expression
	driver.LogOptions
	severity int // -1 for all
	pattern  *regexp.Regexp
}

// loose is a JSON string or number, as text.
type loose string

func (l *loose) UnmarshalJSON(b []byte) error {
	if json.Unmarshal(b, (*string)(l)) == nil {
		return nil
	}
	return json.Unmarshal(b, (*json.Number)(l))
}

type rawLogItem struct {
	ID     string
	Filter struct{ Tail, Since, Until, LogLevel, Regex loose }
}

// rawLogItems is a list of items, or one item without a list.
type rawLogItems []rawLogItem

func (r *rawLogItems) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(b, []byte("{")) {
		*r = make(rawLogItems, 1)
		return json.Unmarshal(b, &(*r)[0])
	}
	return json.Unmarshal(b, (*[]rawLogItem)(r))
}

func parseLogsRequest(payload []byte, now time.Time) (logsRequest, error) {
	const example = `{"schemaVersion":"1.0","items":[{"id":"MODULE","filter":{"tail":100}}]}`
	var raw struct {
		Items                 rawLogItems
		Encoding, ContentType string
	}
	var r logsRequest
	if err := readRequest(payload, &raw, example); err != nil {
		return r, err
	}
	r.gzip, r.json = strings.EqualFold(raw.Encoding, "gzip"), strings.EqualFold(raw.ContentType, "json")
	switch {
	case len(raw.Items) == 0 || len(raw.Items) > maxLogItems:
		return r, fail(http.StatusBadRequest, "the payload must have 1 to %d items; send JSON such as %s", maxLogItems, example)
	case !r.gzip && raw.Encoding != "" && !strings.EqualFold(raw.Encoding, "none"):
		return r, fail(http.StatusBadRequest, "unknown encoding %.32q; use none or gzip", raw.Encoding)
	case !r.json && raw.ContentType != "" && !strings.EqualFold(raw.ContentType, "text"):
		return r, fail(http.StatusBadRequest, "unknown contentType %.32q; use text or json", raw.ContentType)
	}
	for _, rawItem := range raw.Items {
		item, err := rawItem.parse(now)
		if err != nil {
			return r, err
		}
		r.items = append(r.items, item)
	}
	return r, nil
}

func (r rawLogItem) parse(now time.Time) (item logItem, err error) {
	item = logItem{id: r.ID, severity: -1}
	f := r.Filter
	if r.ID == "" {
		return item, fail(http.StatusBadRequest, `an item has no id; give a module's name, or ".*" for all modules`)
	}
	if f.Tail != "" {
		if item.Tail, err = strconv.Atoi(string(f.Tail)); err != nil || item.Tail < 0 {
			return item, fail(http.StatusBadRequest, "tail must be a number of lines, not %.32q", f.Tail)
		}
	}
	if f.LogLevel != "" {
		if item.severity, err = strconv.Atoi(string(f.LogLevel)); err != nil || item.severity < 0 || item.severity > 7 {
			return item, fail(http.StatusBadRequest, "loglevel must be a syslog severity from 0 to 7, not %.32q", f.LogLevel)
		}
	}
	if f.Regex != "" {
		if item.pattern, err = compilePattern("regex", string(f.Regex)); err != nil {
			return item, err
		}
	}
	if item.Since, err = parseLogTime("since", string(f.Since), now); err != nil {
		return item, err
	}
	item.Until, err = parseLogTime("until", string(f.Until), now)
	return item, err
}

func compilePattern(member, text string) (*regexp.Regexp, error) {
	if len(text) > maxPattern {
		return nil, fail(http.StatusBadRequest, "%s has %d bytes; at most %d are allowed", member, len(text), maxPattern)
	}
	pattern, err := regexcost.Compile(text)
	if err != nil {
		return nil, fail(http.StatusBadRequest, "%s is not a regular expression: %v", member, err)
	}
	return pattern, nil
}

// parseLogTime reads a Unix time, an RFC 3339 time, or a time before now such as "90m" or
// "1 day 2 hours". It returns the zero time for "".
func parseLogTime(member, text string, now time.Time) (time.Time, error) {
	if text = strings.TrimSpace(text); text == "" {
		return time.Time{}, nil
	}
	if seconds, err := strconv.ParseUint(text, 10, 36); err == nil {
		return time.Unix(int64(seconds), 0), nil
	}
	if t, err := device.ParseTime(text); err == nil {
		return t, nil
	}
	units := map[string]time.Duration{
		"s": time.Second, "sec": time.Second, "second": time.Second, "m": time.Minute, "min": time.Minute, "minute": time.Minute,
		"h": time.Hour, "hr": time.Hour, "hour": time.Hour, "d": 24 * time.Hour, "day": 24 * time.Hour,
	}
	const digits = "0123456789"
	for rest := strings.ToLower(strings.ReplaceAll(text, " ", "")); rest != ""; {
		afterNumber := strings.TrimLeft(rest, digits)
		n, err := strconv.ParseUint(rest[:len(rest)-len(afterNumber)], 10, 32)
		word := afterNumber
		if rest = ""; strings.ContainsAny(word, digits) {
			i := strings.IndexAny(word, digits)
			word, rest = word[:i], word[i:]
		}
		if len(word) > 2 {
			word = strings.TrimSuffix(word, "s")
		}
		unit := units[word]
		if err != nil || unit == 0 || time.Duration(n) > 100*365*24*time.Hour/unit {
			return time.Time{}, fail(http.StatusBadRequest, `cannot read %s %.64q; use a duration such as "90m" or "1 day", an RFC 3339 time or a Unix time`, member, text)
		}
		now = now.Add(-time.Duration(n) * unit)
	}
	return now, nil
}

// selects reports whether a line passes all filters but the tail.
func (item logItem) selects(line driver.Line) bool {
	return (item.Since.IsZero() || !line.Time.Before(item.Since)) && (item.Until.IsZero() || !line.Time.After(item.Until)) &&
		(item.severity < 0 || severity(line.Text) == item.severity) && (item.pattern == nil || item.pattern.MatchString(line.Text))
}

func severity(text string) int {
	if len(text) >= 3 && text[0] == '<' && '0' <= text[1] && text[1] <= '7' && text[2] == '>' {
		return int(text[1] - '0')
	}
	return infoSeverity
}
