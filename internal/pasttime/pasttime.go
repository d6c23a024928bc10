package pasttime

import (
	"errors"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/duration"
)

// Forms lists what Parse accepts, for help texts and errors.
const Forms = "start, now, a time ago such as 1h or -1d, or a UTC date or time such as 2026-01-02 or 2026-01-02T03:04:05Z"

// Start is the value for the oldest retained data.
const Start = "start"

// Parse returns the time that text names. A duration counts back from now, with or without a minus
// sign. A date or time without a zone is in UTC, so that a command and its node agree on it. Start
// is the Unix epoch, because callers take the zero time for "not set". The error's text is Forms.
func Parse(text string, now time.Time) (time.Time, error) {
	epoch := time.Unix(0, 0).UTC()
	switch text {
	case Start:
		return epoch, nil
	case "now", "end":
		return now, nil
	}
	if ago, err := duration.Parse(strings.TrimPrefix(text, "-")); err == nil {
		// The log gives times before the epoch a meaning of their own.
		return now.Add(-min(ago, now.Sub(epoch))), nil
	}
	text = strings.ToUpper(strings.Replace(text, " ", "T", 1))
	for _, clock := range []string{"T15:04:05", "T15:04"} {
		for _, zone := range []string{"Z07:00", "Z0700", "Z07", ""} {
			if t, err := time.Parse(time.DateOnly+clock+zone, text); err == nil {
				return t, nil
			}
		}
	}
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		return t, nil
	}
	return time.Time{}, errors.New(Forms)
}
