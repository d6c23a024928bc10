package rest

import (
	"fmt"
	"net/url"
	"time"

	"github.com/gemello/gemello/device"
)

// TimeOf is zero where the query does not name the time.
func TimeOf(q url.Values, name string) (time.Time, error) {
	if q.Get(name) == "" {
		return time.Time{}, nil
	}
	return RequiredTimeOf(q, name)
}

// RequiredTimeOf reads a time from a parameter of a URL. The error wraps device.ErrArgument.
func RequiredTimeOf(q url.Values, name string) (time.Time, error) {
	v := q.Get(name)
	t, err := time.Parse(time.RFC3339Nano, v)
	if err != nil {
		return t, fmt.Errorf("%w: %s must be a time such as 2026-01-02T03:04:05Z, not %.40q", device.ErrArgument, name, v)
	}
	return t, nil
}
