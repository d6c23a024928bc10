package pipelinecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/printable"
)

func newPipelineShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show the query, settings and state of a pipeline", Args: cobra.ExactArgs(1),
		Example:     "gemello pipeline show recent",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, "GET", pipelinePath(args[0]), nil, nil, nil, &raw); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintRaw(raw)
			}
			var p pipelineapi.Pipeline
			if err := json.Unmarshal(raw, &p); err != nil {
				return fmt.Errorf("cannot decode the pipeline in the node's response: %w", err)
			}
			lag, watermark := pipelineProgress(&p)
			if p.Repair != "" {
				p.OnLate, p.OnOutOfOrder = "repair", "repair"
			}
			w := cli.NewTable(a.Stdout)
			for _, line := range slices.Concat([][2]string{
				{"state", p.State}, {"from", strings.Join(sourcesOf(&p), ", ")}, {"into", strings.Join(p.Into, ", ")}, {"lag", strconv.FormatInt(lag, 10)}, {"watermark", watermark},
				{"format", formatOf(&p)}, {"references", strings.Join(p.References.Names(), ", ")}, {"functions", p.Functions.String()}, {"state TTL", p.StateTTL},
				{"delay", delayOf(&p)}, {"repair", briefDuration(p.Repair)}, {"so far", soFarOf(&p)},
				{"late", p.Late + ", " + p.OnLate}, {"out of order", p.OutOfOrder + ", " + p.OnOutOfOrder}, {"early", p.Early + ", " + p.OnEarly},
				{"duplicates", duplicatesOf(&p)}, {"tombstones", tombstonesOf(&p)}, {"repaired", repairsOf(&p)},
				{"snapshots", snapshotsOf(&p)}, {"shuffle", shuffleOf(&p)},
			}, remarkLines(&p), doubtLines(&p), c.Links(ctx, resource.Pipeline.Named(p.Name))) {
				if line[1] != "" {
					w.Printf("%s\t%s\n", line[0], line[1])
				}
			}
			if err := w.Flush(); err != nil {
				return err
			}
			_, err := fmt.Fprintf(a.Stdout, "\n%s\n", printable.Lines(p.Query))
			return err
		})
	}
	return cmd
}

// delayOf returns the pipeline's delay, or "" if its two tolerances differ.
func delayOf(p *pipelineapi.Pipeline) string {
	if p.Late != p.OutOfOrder {
		return ""
	}
	return briefDuration(p.Late)
}

// briefDuration writes a duration of the admin API as a user would, such as 14d for 336h0m0s.
func briefDuration(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		return text
	}
	return duration.Format(d)
}

// tombstonesOf says how many tombstones the pipeline has skipped, or returns "" for none.
func tombstonesOf(p *pipelineapi.Pipeline) string {
	var n int64
	for i := range p.Partitions {
		n += p.Partitions[i].Tombstones
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d skipped", n)
}

// duplicatesOf says how many records DEDUPLICATE BY has dropped, or returns "" for none.
func duplicatesOf(p *pipelineapi.Pipeline) string {
	var n int64
	for _, part := range p.Partitions {
		n += part.Duplicates
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d dropped", n)
}

// snapshotsOf returns the size of a pipeline's snapshots, or "" for none.
func snapshotsOf(p *pipelineapi.Pipeline) string {
	if p.SnapshotBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.1f KiB", float64(p.SnapshotBytes)/(1<<10))
}

// shuffleOf says how many partitions of the shuffle topic a pipeline runs on, or returns "" for none.
func shuffleOf(p *pipelineapi.Pipeline) string {
	n := 0
	for _, part := range p.Partitions {
		if strings.HasSuffix(part.Source, ".shuffle") {
			n++
		}
	}
	switch n {
	case 0:
		return ""
	case 1:
		return "1 partition"
	}
	return fmt.Sprintf("%d partitions", n)
}

func newPipelineTimeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "time NAME", Short: "Show the watermarks and windows of a pipeline",
		Long: "Show the watermark and the newest event time of each partition of a pipeline. Then list the\n" +
			"recently closed windows with their row counts, and the open windows with their record counts.",
		Args:        cobra.ExactArgs(1),
		Example:     "gemello pipeline time recent",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var t pipelineapi.PipelineTime
		call := cli.Call{
			Method:  http.MethodGet,
			Path:    pipelinePath(args[0]) + "/time",
			Into:    &t,
			Subject: "the watermarks in the node's response",
		}
		return f.CallAndPrint(call, func() error {
			return printTime(a, &t)
		})
	}
	return cmd
}

func printTime(a *cli.App, t *pipelineapi.PipelineTime) error {
	w := cli.NewTable(a.Stdout)
	fmt.Fprintln(w, "PARTITION\tWATERMARK\tNEWEST\tLAG\tIN\tOUT\tADJUSTED\tDROPPED")
	for i := range t.Partitions {
		p := &t.Partitions[i]
		name := strconv.Itoa(int(p.Partition))
		if p.Source != "" {
			name = p.Source + "/" + name
		}
		w.Printf("%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\n", name, clockText(p.Watermark), clockText(p.Newest), p.Lag, p.In, p.Out, p.Adjusted, p.Dropped)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	steps := t.Steps
	if len(steps) == 0 {
		steps = []pipelineapi.TimeStep{t.TimeStep}
	}
	for i := range steps {
		s := &steps[i]
		if s.Size == "" {
			continue // the query has no windows
		}
		title := "windows of " + s.Size + " every " + cmp.Or(s.Hop, s.Size)
		if s.Months > 0 {
			title = fmt.Sprintf("%d-month windows", s.Months)
		}
		if _, err := fmt.Fprintln(a.Stdout, "\n"+printable.Text(strings.TrimSpace(s.Name+" "+title))); err != nil {
			return err
		}
		w := cli.NewTable(a.Stdout)
		fmt.Fprintln(w, "END\tSTATE\tRECORDS\tGROUPS\tROWS")
		for _, one := range s.Windows {
			state := "open"
			if one.Closed {
				state = "closed"
			}
			w.Printf("%s\t%s\t%d\t%s\t%s\n", clockText(one.End), state, one.Records, countText(one.Keys), countText(one.Rows))
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	return nil
}

func clockText(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

func countText(n *int64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(*n, 10)
}

func soFarOf(p *pipelineapi.Pipeline) string {
	if !p.SoFar {
		return ""
	}
	return "queries also see the open windows"
}
