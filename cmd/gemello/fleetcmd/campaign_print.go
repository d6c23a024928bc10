package fleetcmd

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/updates/campaignapi"
	"github.com/gemello/gemello/internal/plural"
)

// printCampaign prints a campaign's state, its stages and its failures.
func printCampaign(out io.Writer, c *campaignapi.Campaign) error {
	rate, ended := "", ""
	if c.Rate > 0 {
		rate = plural.Count(c.Rate, "offer") + " per second"
	}
	if !c.Ended.IsZero() {
		ended = c.Ended.Format(time.RFC3339)
	}
	w := cli.NewTable(out)
	for _, row := range [][2]string{
		{"campaign", c.ID}, {"update", c.Update.Name + ":" + c.Update.Version}, {"where", c.Where}, {"group", c.Group}, {"confirm", c.Confirm},
		{"status", c.Status}, {"reason", c.Reason}, {"waiting for", c.WaitingFor},
		{"stage", fmt.Sprintf("%d of %d", c.Stage, len(c.Stages))}, {"devices", campaignProgress(c)},
		{"halt above", fmt.Sprintf("%g%% failed", c.HaltAbove)}, {"wait", c.Wait}, {"install time", c.InstallTime},
		{"offer time", c.OfferTime}, {"rate", rate}, {"created", c.Created.Format(time.RFC3339)}, {"ended", ended},
	} {
		if row[1] != "" {
			w.Printf("%s\t%s\n", row[0], row[1])
		}
	}
	w.Printf("\nSTAGE\tUP TO\tDEVICES\tWAITING\tOFFERED\tINSTALLING\tSUCCEEDED\tFAILED\tUNREACHED\tSKIPPED\tCANCELLED\n")
	for _, s := range c.Stages {
		n := s.Counts
		w.Printf("%d\t%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n", s.Stage, s.Target, s.Size,
			n.Waiting, n.Offered, n.Installing, n.Succeeded, n.Failed, n.Unreached, n.Skipped, n.Cancelled)
	}
	if len(c.Failures) > 0 {
		w.Printf("\nFAILED\tREASON\n")
	}
	for _, f := range c.Failures {
		w.Printf("%d\t%s\n", f.Devices, f.Reason)
	}
	return w.Flush()
}

// campaignProgress returns the number of devices, and the number with each status that occurs.
func campaignProgress(c *campaignapi.Campaign) string {
	var parts []string
	n := c.Counts
	for _, p := range []struct {
		count  int64
		status string
	}{
		{n.Succeeded, "succeeded"}, {n.Failed, "failed"}, {n.Installing, "installing"}, {n.Offered, "offered"},
		{n.Waiting, "waiting"}, {n.Unreached, "unreached"}, {n.Skipped, "skipped"}, {n.Cancelled, "cancelled"},
	} {
		if p.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", p.count, p.status))
		}
	}
	return strings.TrimSuffix(fmt.Sprintf("%d total: %s", c.Devices, strings.Join(parts, ", ")), ": ")
}

func printCampaignList(out io.Writer, all []campaignapi.Campaign) error {
	w := cli.NewTable(out)
	w.Printf("CAMPAIGN\tUPDATE\tSTATUS\tSTAGE\tCREATED\tDEVICES\n")
	for i := range all {
		c := &all[i]
		w.Printf("%s\t%s:%s\t%s\t%d of %d\t%s\t%s\n", c.ID, c.Update.Name, c.Update.Version, c.Status,
			c.Stage, len(c.Stages), c.Created.Format(time.RFC3339), campaignProgress(c))
	}
	return w.Flush()
}

func printCampaignPlan(out io.Writer, p *campaignapi.Plan) error {
	w := cli.NewTable(out)
	w.Printf("dry run: the condition selects %s; no campaign was created\n\n", plural.Count(p.Devices, "device"))
	w.Printf("STAGE\tUP TO\tDEVICES\tTOTAL\n")
	for _, s := range p.Stages {
		w.Printf("%d\t%s\t%d\t%d\n", s.Stage, s.Target, s.Size, s.Cumulative)
	}
	if p.LeftOut > 0 {
		w.Printf("\nthe stages leave out %s; to include every device, end --stages with 100%%\n", plural.Count(p.LeftOut, "device"))
	}
	return w.Flush()
}
