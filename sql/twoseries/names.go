package twoseries

import (
	"regexp"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
)

// A role is what the name of a member says about its values.
type role uint8

const (
	measurement role = iota // unless the value is a text, which may also name a series
	label                   // names a series
	stamp                   // a time or a serial number, which differs from message to message
	state                   // a text that changes within one series
)

// The patterns match the last word of a name, as in sensor_id or lastSeen.
var (
	stampName = regexp.MustCompile(`(^|_)(ts|time|timestamp|date|datetime|epoch|at|seen|updated|seq|sequence|fcnt|cnt|uuid|(message|msg|event|request)_?id)$`)
	labelName = regexp.MustCompile(`(^|_)(id|deviceid|name|channel|ch|index|idx|no|nr|phase|port|address|addr|slot|instance|sensor|path|serial|mac|host|tags|labels)$`)
	stateName = regexp.MustCompile(`(^|_)(state|status|mode|event|action|level|severity|quality|error|message|msg|text|reason|v|vs|value)$`)
	wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

func roleOf(path []string) role {
	name := strings.ToLower(wordStart.ReplaceAllString(path[len(path)-1], "${1}_$2"))
	switch {
	case stampName.MatchString(name):
		return stamp
	case labelName.MatchString(name):
		return label
	case stateName.MatchString(name):
		return state
	}
	return measurement
}

// isWord reports whether a value is a text that is neither a number nor a time.
func isWord(v *windows.Value) bool {
	if v.Kind() != windows.String {
		return false
	}

	_, isNumber := numberOf(v)
	return !isNumber && !isTime(v)
}

func isTime(v *windows.Value) bool {
	if text := v.Str(); v.Kind() == windows.String && len(text) >= len(time.DateOnly) && text[4] == '-' {
		_, ok := windows.ParseTime(text)
		return ok
	}
	return false
}
