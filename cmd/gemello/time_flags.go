package main

import (
	"errors"
	"net/url"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
)

// timeUsage ends the help text of a flag that names a past time.
const timeUsage = ": " + pasttime.Forms

// parseTimeFlag parses the value of a flag that names a past time.
func parseTimeFlag(flag, value string, now time.Time) (time.Time, error) {
	t, err := pasttime.Parse(value, now)
	if err != nil {
		return t, config.Usagef("invalid value %s for --%s; use %v", config.QuoteValue(value), flag, err)
	}
	return t.UTC(), nil
}

// setTime sets the parameter that has a flag's name to the flag's time, unless the value is empty.
func setTime(q url.Values, flag, value string, now time.Time) error {
	if value == "" {
		return nil
	}
	t, err := parseTimeFlag(flag, value, now)
	if err == nil {
		q.Set(flag, t.Format(time.RFC3339Nano))
	}
	return err
}

// timeRange returns the parameters for --from and --to. A range from the start has no parameter from.
func timeRange(from, to string, now time.Time) (url.Values, error) {
	q := url.Values{}
	if from != pasttime.Start {
		if err := setTime(q, "from", from, now); err != nil {
			return nil, err
		}
	}
	return q, setTime(q, "to", to, now)
}

// asFailure makes a usage error exit with code 1 instead of 2. Released versions of audit and twin
// let the node reject an invalid time, and scripts may depend on that exit code.
func asFailure(usage error) error { return errors.New(usage.Error()) }
