package nodecmd

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/pasttime"
)

func NewMetricsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "metrics NAME [--since 1h]",
		Short: "Show the recent history of one of a node's metrics",
		Long: "Show the history of one of a node's metrics. A node keeps two days of history. NAME is one of:\n\n" +
			"  messages       device messages per second\n  bytes          bytes of device messages per second\n  rows     " +
			"      pipeline result rows per second\n  late           late records per second\n  dead_letters   dead " +
			"letters per second\n  connections    open connections\n  connected      connected devices\n  lag            " +
			"seconds between a pipeline's watermark and the current time\n  cpu            CPU cores in use\n  memory      " +
			"   memory in use\n  disk           disk space in use",
		Args:        cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs:   api.FigureNames(),
		Example:     "gemello metrics rows --since 6h",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	since := cmd.Flags().String("since", "1h", "start at this time"+cli.TimeUsage)
	step := cmd.Flags().Duration("step", 0, "interval between rows, a multiple of 5s (default: an interval that gives at most 25 rows)")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		now := time.Now()
		from, err := cli.ParseTimeFlag("since", *since, now)
		if err != nil {
			return err
		}
		if *since == pasttime.Start {
			from = now.Add(-48 * time.Hour) // all that a node keeps
		}
		if *step == 0 {
			*step = lineStep(now.Sub(from))
		}
		q := url.Values{"name": args, "since": {from.Format(time.RFC3339Nano)}, "step": {step.String()}}

		var h api.FiguresHistory
		call := cli.Call{Method: http.MethodGet, Path: "/metrics", Query: q, Into: &h, Subject: "the metrics"}
		return f.CallAndPrint(call, func() error {
			return printFigures(a.Stdout, args[0], &h)
		})
	}
	return cmd
}

// lineStep is the time between two of at most 25 lines over a span.
func lineStep(span time.Duration) time.Duration {
	for _, step := range []time.Duration{
		5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 30 * time.Minute, time.Hour,
	} {
		if span <= 24*step {
			return step
		}
	}
	return 2 * time.Hour
}

// maxColumns is how many pipelines have a column, those with the highest values.
const maxColumns = 6

func printFigures(out io.Writer, name string, h *api.FiguresHistory) error {
	every, err := duration.Parse(h.Step)
	if err != nil {
		return fmt.Errorf("cannot decode the interval between samples in the node's metrics response: %w", err)
	}
	list, more := h.Series, h.LeftOut
	if len(list) > maxColumns {
		slices.SortStableFunc(list, func(a, b api.FiguresSeries) int { return cmp.Compare(highest(b.Values), highest(a.Values)) })
		more += len(list) - maxColumns
		list = list[:maxColumns]
	}
	if len(list) == 0 {
		_, err := fmt.Fprintln(out, "this metric is recorded per pipeline, and the hub has no pipelines")
		return err
	}
	w := cli.NewTable(out)
	fmt.Fprint(w, "TIME")
	for _, s := range list {
		w.Printf("\t%s", cmp.Or(s.Labels["pipeline"], name))
	}
	for i := range list[0].Values {
		w.Printf("\n%s", h.From.Add(time.Duration(i)*every).Format(time.RFC3339))
		for _, s := range list {
			w.Printf("\t%s", figureText(name, s.Values[i]))
		}
	}
	fmt.Fprintln(w)
	if err := w.Flush(); err != nil || more == 0 {
		return err
	}
	_, err = fmt.Fprintf(out, "%d more pipelines are not shown\n", more)
	return err
}

func highest(values []api.Figure) float64 {
	most := math.Inf(-1)
	for _, v := range values {
		if v.IsKnown() {
			most = max(most, float64(v))
		}
	}
	return most
}

// figureText writes a value for people, bytes in MB.
func figureText(name string, v api.Figure) string {
	switch {
	case !v.IsKnown():
		return "-"
	case name == "bytes" || name == "memory" || name == "disk":
		return strconv.FormatFloat(float64(v)/1e6, 'f', 2, 64) + " MB"
	case v == api.Figure(math.Trunc(float64(v))):
		return strconv.FormatFloat(float64(v), 'f', 0, 64)
	}
	return strconv.FormatFloat(float64(v), 'f', 2, 64)
}
