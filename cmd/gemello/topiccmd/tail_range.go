package topiccmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
)

// addTailRangeFlags declares where tail starts and stops. The returned function applies these flags
// to options that already have the parameters of addRecordFlags.
func addTailRangeFlags(cmd *cobra.Command) func(*cli.TailOptions) error {
	fs := cmd.Flags()
	from := fs.String("from", "end", "where to start reading: end (new records only), "+pasttime.Forms)
	to := fs.String("to", "", "print the stored records before this time and exit; takes the same forms as --from, whose default becomes start")
	follow := fs.Bool("follow", true, "keep waiting for new records; use --follow=false to stop at the end of the topic")
	return func(o *cli.TailOptions) (err error) {
		now := time.Now()
		o.From, o.Follow = *from, *follow
		if *from != pasttime.Start && *from != "end" {
			since, err := cli.ParseTimeFlag("from", *from, now)
			if err != nil {
				return err
			}
			if o.Records.Has("since") {
				return config.Usagef("--from and --since both set the start time; use only one of them")
			}
			o.From = "end"
			o.Records.Set("since", since.Format(time.RFC3339Nano))
		}
		if *to == "" {
			return nil
		}
		if *follow && fs.Changed("follow") {
			return config.Usagef("--to prints only stored records and cannot wait for new ones; remove --follow")
		}
		if !fs.Changed("from") {
			o.From = pasttime.Start
		}
		o.Follow = false
		if *to == "now" || *to == "end" {
			return nil // a message that was sent a moment ago may reach the topic with a later timestamp
		}
		o.To, err = cli.ParseTimeFlag("to", *to, now)
		return err
	}
}
