package campaignapi

import (
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/campaign"
)

// runnerOf returns the campaigns that the user of a call can see and change.
func (h handlers) runnerOf(c *rest.Call) Runner {
	if c.Group == nil {
		return h.runner
	}
	return h.runner.InGroup(c.Group.String())
}

// withoutLeavers takes the devices that have left a campaign's group out of the campaign's description. The
// campaign itself decides by all of its devices, so the texts that explain its decisions lose their numbers.
func withoutLeavers(out *Campaign, c *campaign.Campaign, t *campaign.Tally) {
	sum := t.Summary(c)
	out.Devices, out.Counts, out.Failures = sum.Total.Total(), countsOf(sum.Total), failuresOf(sum.Failures)
	var cumulative int64
	for i := range out.Stages {
		s, size := &out.Stages[i], sum.Stages[i].Total()
		cumulative += size
		s.Size, s.Cumulative, s.Counts = size, cumulative, countsOf(sum.Stages[i])
	}
	if out.WaitingFor != "" {
		out.WaitingFor = "devices to answer, or for the next stage"
	}
	if c.Cause == campaign.CauseFailures || c.Cause == campaign.CauseHalf {
		out.Reason = "too many devices have failed"
	}
}
