package cli

import (
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pasttime"
)

// TimeUsage ends the help text of a flag that names a past time.
const TimeUsage = ": " + pasttime.Forms

// ParseTimeFlag parses the value of a flag that names a past time.
func ParseTimeFlag(flag, value string, now time.Time) (time.Time, error) {
	t, err := pasttime.Parse(value, now)
	if err != nil {
		return t, config.Usagef("invalid value %s for --%s; use %v", config.QuoteValue(value), flag, err)
	}
	return t.UTC(), nil
}

// SetTime sets the parameter that has a flag's name to the flag's time, unless the value is empty.
func SetTime(q url.Values, flag, value string, now time.Time) error {
	if value == "" {
		return nil
	}
	t, err := ParseTimeFlag(flag, value, now)
	if err == nil {
		q.Set(flag, t.Format(time.RFC3339Nano))
	}
	return err
}

// TimeRange returns the parameters for --from and --to. A range from the start has no parameter from.
func TimeRange(from, to string, now time.Time) (url.Values, error) {
	q := url.Values{}
	if from != pasttime.Start {
		if err := SetTime(q, "from", from, now); err != nil {
			return nil, err
		}
	}
	return q, SetTime(q, "to", to, now)
}

// PastFlags are the flags that the commands history and sql share.
type PastFlags struct {
	From, To, By, Format, Output string
	SkipDamaged                  bool
}

// AddRangeFlags declares only --from and --to.
func AddRangeFlags(cmd *cobra.Command) *PastFlags {
	p := &PastFlags{}
	fs := cmd.Flags()
	fs.StringVar(&p.From, "from", "", "start at this arrival time"+TimeUsage+" (default: one day before --to)")
	fs.StringVar(&p.To, "to", "", "end before this arrival time, in the same forms as --from (default: now)")
	return p
}

// CheckRange returns a usage error for a wrong --from, --to or --by. The node gets their text, so that
// a range such as 1m counts back from the clock that has stamped the messages.
func (p *PastFlags) CheckRange(now time.Time) (err error) {
	if _, err := pastsql.ParseBy(p.By); err != nil {
		return config.Usagef("invalid value %s for --by; use arrival or measured", config.QuoteValue(p.By))
	}
	var from, to time.Time
	if p.From != "" {
		from, err = ParseTimeFlag("from", p.From, now)
	}
	if err != nil || p.To == "" {
		return err
	}
	if to, err = ParseTimeFlag("to", p.To, now); err == nil && to.Before(from) {
		return config.Usagef("--to %s is earlier than --from %s; swap them", p.To, p.From)
	}
	return err
}
