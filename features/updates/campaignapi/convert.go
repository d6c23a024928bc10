package campaignapi

import (
	"strings"
	"time"

	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/duration"
)

// describe returns the JSON form of a campaign at a time.
func describe(s *State, now time.Time) Campaign {
	c := &s.Campaign
	sum := campaign.Summarize(c, s.Parts)
	out := Campaign{
		ID: c.ID, Update: Update{c.Image.Name, c.Image.Version, c.Image.Size, c.Image.SHA256}, Where: c.Where(), Group: c.Group, Confirm: c.Confirm, HaltAbove: c.HaltAbove,
		Wait: duration.Format(c.Wait), InstallTime: duration.Format(c.InstallTime), OfferTime: duration.Format(c.OfferTime), Rate: c.Rate,
		Status: string(c.Status), Reason: c.Reason, WaitingFor: strings.TrimPrefix(campaign.Decide(c, s.Parts, now).Waiting, "waiting for "),
		Stage: max(c.Stage, 1), Created: c.Created.UTC(), Ended: c.Ended.UTC(),
		Devices: sum.Total.Total(), Counts: countsOf(sum.Total), Failures: failuresOf(sum.Failures),
	}
	for i, stage := range planOf(c.Stages, c.Total()).Stages {
		out.Stages = append(out.Stages, Stage{stage, countsOf(sum.Stages[i])})
	}
	if s.Remaining != nil {
		withoutLeavers(&out, c, s.Remaining)
	}
	return out
}

func failuresOf(all []campaign.Failure) []Failure {
	out := make([]Failure, len(all))
	for i, f := range all {
		out[i] = Failure{f.Reason, f.Count}
	}
	return out
}

func countsOf(c campaign.Counts) Counts {
	return Counts{
		Waiting: c.Waiting, Offered: c.Offered, Installing: c.Installing, Succeeded: c.Succeeded,
		Failed: c.Failed, Unreached: c.Unreached, Skipped: c.Skipped, Cancelled: c.Cancelled,
	}
}

// planOf divides a number of devices among the stages.
func planOf(stages campaign.Stages, devices int64) Plan {
	p := Plan{Devices: devices}
	var before int64
	for i, cumulative := range stages.Sizes(devices) {
		p.Stages = append(p.Stages, PlanStage{Stage: i + 1, Target: stages[i].String(), Size: cumulative - before, Cumulative: cumulative})
		before = cumulative
	}
	p.LeftOut = devices - before
	return p
}

func rowOf(r *campaign.Row) Row {
	return Row{
		DeviceID: r.Device, Status: string(r.Status), Stage: r.Stage, OfferID: r.OfferID, Detail: r.Detail,
		Offered: r.Offered.UTC(), Began: r.Began.UTC(), Ended: r.Ended.UTC(),
	}
}

func offerOf(o *campaign.Offer) *Offer {
	if o == nil {
		return nil
	}
	return &Offer{ID: o.ID, Campaign: o.Campaign, Name: o.Image.Name, Version: o.Image.Version, Status: string(o.Status), Detail: o.Detail}
}
