package fleet

import (
	"testing"
	"time"

	"github.com/gemello/gemello/device/campaign"
)

func TestARunSleepsWhileOnlyAnOperatorCanGiveItWork(t *testing.T) {
	stages, err := campaign.ParseStages("1,2")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(1e9, 0)
	for _, c := range []struct {
		status campaign.Status
		first  campaign.Counts // of the first stage
		sleeps bool
	}{
		{campaign.Halted, campaign.Counts{Failed: 1}, true},
		{campaign.Paused, campaign.Counts{Succeeded: 1}, true},
		{campaign.Halted, campaign.Counts{Installing: 1}, false},
		{campaign.Paused, campaign.Counts{Offered: 1}, false},
		{campaign.Running, campaign.Counts{Succeeded: 1, LastOutcome: now}, false},
	} {
		part := campaign.Part{Revision: 3, Status: c.status, Stage: 1, Picked: true, Total: 2, Quotas: []int64{1, 2}, Stages: []campaign.Counts{c.first, {Waiting: 1}}}
		v := newView(&campaign.Campaign{Stages: stages, Wait: time.Hour, Revision: 3, Status: c.status, Stage: 1, Totals: []int64{2}}, []campaign.Part{part}, now)
		if wait := v.nextLook(now, true); (wait > answerPoll) != c.sleeps {
			t.Errorf("a %s campaign with %+v sleeps for %s", c.status, c.first, wait)
		}
		if wait := v.nextLook(now, false); wait > pollInterval {
			t.Errorf("in a cluster, a %s campaign needs %s to notice an action on another node", c.status, wait)
		}
	}
}
