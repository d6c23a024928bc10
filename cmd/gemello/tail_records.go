package main

import (
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
)

// addRecordFlags declares what chooses the records of a topic, and returns a function that
// reads the flags as parameters of the request.
func addRecordFlags(cmd *cobra.Command) func() (url.Values, error) {
	fs := cmd.Flags()
	since := fs.String("since", "", "begin with the first record from this time on, such as 2026-01-02T03:04:05Z, or from this long ago, such as 2h")
	after := fs.String("after", "", "go on behind these records, PARTITION:OFFSET[,…]")
	last := fs.Int("last", 0, "begin with the newest records, so many, in the order of time; 0: none")
	key := fs.String("key", "", "only records with this key; messages of devices have the device id")
	where := fs.String("where", "", `only records that meet this condition of a pipeline, such as "temperature > 30"`)
	rate := fs.Int("rate", 0, "leave out what exceeds so many records a second; 0: nothing")
	telemetry := fs.Bool("telemetry", false, "leave out the hub's own events, such as device lifecycle and connection events")
	return func() (url.Values, error) {
		q := url.Values{}
		if *since != "" {
			at := *since
			if d, err := duration.Parse(at); err == nil {
				at = time.Now().Add(-d).UTC().Format(time.RFC3339Nano)
			} else if _, err := time.Parse(time.RFC3339Nano, at); err != nil {
				return nil, config.Usagef("tail: --since: %q is not allowed; allowed: a time such as 2026-01-02T03:04:05Z, or a duration such as 2h", at)
			}
			q.Set("since", at)
		}
		for _, n := range []struct {
			name  string
			value int
		}{{"last", *last}, {"rate", *rate}} {
			if n.value < 0 {
				return nil, config.Usagef("tail: --%s: \"%d\" is not allowed; allowed: 0 or more", n.name, n.value)
			}
			if n.value > 0 {
				q.Set(n.name, strconv.Itoa(n.value))
			}
		}
		for name, v := range map[string]string{"after": *after, "where": *where} {
			if v != "" {
				q.Set(name, v)
			}
		}
		if *telemetry {
			q.Set("telemetry", "true")
		}
		if fs.Changed("key") {
			q.Set("key", *key)
		}
		return q, nil
	}
}
