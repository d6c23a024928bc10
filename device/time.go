package device

import (
	"fmt"
	"strings"
	"time"
)

// clientTimes are the ways in which clients write a time. C# leaves the zone out
// for a DateTime of no kind, Java's SimpleDateFormat its colon, and Python's
// str() puts a blank in the middle.
var clientTimes = [...]string{
	time.RFC3339Nano,
	"2006-01-02T15:04:05.999999999Z0700",
	"2006-01-02T15:04:05.999999999",
	"2006-01-02T15:04",
	time.DateOnly,
}

// ParseTime reads a time that a client gives; without a zone it is UTC. The error
// wraps ErrArgument.
func ParseTime(s string) (time.Time, error) {
	text := strings.TrimSpace(s)
	if len(text) > len(time.DateOnly) && text[len(time.DateOnly)] == ' ' {
		text = text[:len(time.DateOnly)] + "T" + text[len(time.DateOnly)+1:]
	}
	for _, layout := range clientTimes {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("%w: %q is not a time such as 2026-01-02T03:04:05Z", ErrArgument, clipText(s))
}
