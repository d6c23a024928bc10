package topiccmd

import (
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// addRecordFlags declares what chooses the records of a topic, and returns a function that
// reads the flags as parameters of the request.
func addRecordFlags(cmd *cobra.Command) func() (url.Values, error) {
	fs := cmd.Flags()
	since := fs.String("since", "", "start at this time, like --from")
	after := fs.String("after", "", "continue after these offsets (PARTITION:OFFSET[,…])")
	last := fs.Int("last", 0, "start with this many of the most recent records, oldest first")
	key := fs.String("key", "", "print only records with this key; device messages are keyed by device ID")
	where := fs.String("where", "", `print only records that match this SQL condition, such as "temperature > 30"`)
	rate := fs.Int("rate", 0, "print at most this many records per second and skip the rest (default: no limit)")
	telemetry := fs.Bool("telemetry", false, "leave out the hub's own events, such as device lifecycle and connection events")
	return func() (url.Values, error) {
		q := url.Values{}
		if err := cli.SetTime(q, "since", *since, time.Now()); err != nil {
			return nil, err
		}
		for _, n := range []struct {
			name  string
			value int
		}{{"last", *last}, {"rate", *rate}} {
			if n.value < 0 {
				return nil, config.Usagef("--%s: invalid value \"%d\"; use 0 or a positive number", n.name, n.value)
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
