package fleet

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// answerPoll is the time between two looks at a campaign that waits for devices or its next stage.
	answerPoll = 500 * time.Millisecond
	// stallPause is the pause after a record that changed nothing. The core times out a row by the log's
	// clock, which can be slightly behind the runner's clock.
	stallPause = 100 * time.Millisecond

	// An image is checked again after imageCheckInterval, and sooner while offers are being made.
	imageCheckInterval = 5 * time.Second
	imageCheckOffering = time.Second
	imageCheckTimeout  = 2 * time.Second
)

// campaignRun is the work on one campaign. Each step reads the campaign and its parts, asks
// [campaign.Decide] what to do, and appends the records for that decision.
//
// The run remembers nothing that matters for correctness, so a crash needs no recovery, and a run may
// overlap with its successor on another node. A step that fails is not repeated as it was, because the
// campaign may have been paused since. The next step decides again instead.
type campaignRun struct {
	*Campaigns
	id      string
	changed chan struct{} // holds one token when this process has changed the campaign
	resting atomic.Bool   // the last step found that only an operator can give the run more work

	pace            pace
	checkedAt       time.Time // when the image was last found
	checkedRevision int64     // the campaign's revision at that time
}

// run works on the campaign until nothing is left to do, or until another process owns the campaign.
func (r *campaignRun) run(ctx context.Context) {
	for reg := r.o.Registry; reg.Owns(reg.PartitionOf(campaign.Key(r.id))); {
		wait, done, err := r.step(ctx)
		switch {
		case done && err == nil, errors.Is(err, campaign.ErrNotFound), ctx.Err() != nil:
			return
		case errors.Is(err, device.ErrUnavailable), errors.Is(err, device.ErrBusy):
			wait = answerPoll
		case err != nil:
			r.o.Logger.Warn("a step of a firmware update campaign failed and will be retried", "campaign", r.id, "err", err)
			wait = maxBackoff
		}
		if wait > 0 {
			t := time.NewTimer(wait)
			select {
			case <-ctx.Done():
			case <-r.changed:
			case <-t.C:
			}
			t.Stop()
		}
	}
}

// step does the next thing that the campaign needs. It returns how long to wait before the next step, and
// whether the run is over.
func (r *campaignRun) step(ctx context.Context) (wait time.Duration, done bool, err error) {
	v, err := r.Get(ctx, r.id)
	if err != nil {
		return 0, false, err
	}
	c, d := &v.Campaign, &v.decision
	r.resting.Store(v.awaitsOperator())
	if c.Over(r.o.Now(), r.o.History) {
		return 0, true, r.forget(ctx)
	}
	if c.Settled {
		return 0, true, nil
	}
	r.metrics.observe(&v)
	if r.lostImage(ctx, &v) {
		*d = campaign.Halt(c, campaign.CauseImage, missingImage(c.Image))
	}
	if d.Action == campaign.PartOffer {
		wait, err = r.offer(ctx, &v)
		return wait, false, err
	}
	r.pace.rest()
	if d.Kind == "" {
		return v.nextLook(r.o.Now(), r.o.Registry.Alone()), false, nil
	}
	progressed, err := r.carryOut(ctx, &v)
	if !progressed {
		wait = stallPause
	}
	return wait, false, err
}

// awaitsOperator reports whether nothing but an operator's action can change the decision. A paused
// campaign with open offers does not qualify, because the answers can halt it.
func (v *CampaignView) awaitsOperator() bool {
	stopped := v.Campaign.Status == campaign.Paused || v.Campaign.Status == campaign.Halted
	return stopped && v.decision.Kind == "" && v.Summary.Total.Open() == 0
}

// nextLook returns how long a run with nothing to do may sleep. alone says that the hub has no other
// process, so that every action of an operator wakes the run.
func (v *CampaignView) nextLook(now time.Time, alone bool) time.Duration {
	switch {
	case v.awaitsOperator() && alone:
		return pause.UntilTick(idleInterval)
	case v.awaitsOperator():
		return pause.UntilTick(pollInterval)
	case v.decision.Until.IsZero():
		return answerPoll
	}
	return min(answerPoll, v.decision.Until.Sub(now))
}

// lostImage reports whether the campaign must halt because its image's file is missing.
func (r *campaignRun) lostImage(ctx context.Context, v *CampaignView) bool {
	c, d := &v.Campaign, &v.decision
	interval := imageCheckInterval
	if d.Action == campaign.PartOffer {
		interval = imageCheckOffering
	}
	mayOffer := c.Status == campaign.Running && (d.Kind == "" || d.Action == campaign.PartOffer)
	if !mayOffer || c.Revision == r.checkedRevision && r.o.Now().Sub(r.checkedAt) < interval {
		return false
	}
	if r.imageMissing(ctx, c.Image) {
		return true
	}
	r.checkedAt, r.checkedRevision = r.o.Now(), c.Revision
	return false
}

func missingImage(image campaign.Image) string {
	return fmt.Sprintf("the file of image %s is missing; add the same file again with gemello update add, then resume the campaign", image)
}

// offer makes as many offers as the rate allows now, and returns how long to wait before the next step.
func (r *campaignRun) offer(ctx context.Context, v *CampaignView) (time.Duration, error) {
	c, partitions := &v.Campaign, v.decision.Parts
	limits := make([]int, len(v.Parts)) // 0 is a full page
	if c.Rate > 0 {
		allowed, wait := r.pace.allow(r.o.Now(), c.Rate)
		if allowed == 0 {
			return min(wait, answerPoll), nil
		}
		partitions = partitions[:min(allowed, len(partitions))]
		for i, p := range partitions {
			limits[p] = (allowed + i) / len(partitions)
		}
	}
	var handled atomic.Int64
	err := inParallel(ctx, partitions, func(ctx context.Context, p int32) error {
		reply, err := r.appendOrder(ctx, r.id, p, campaign.PartOffer, campaign.Order{Campaign: c, Limit: limits[p]})
		if err != nil {
			handled.Add(int64(limits[p])) // the record may have been applied
			return err
		}
		handled.Add(int64(reply.Count))
		r.metrics.offers.Add(float64(reply.Count))
		return nil
	})
	if c.Rate > 0 {
		r.pace.spend(handled.Load(), c.Rate)
	}
	if handled.Load() == 0 {
		return stallPause, err
	}
	return 0, err
}

// carryOut appends the records of a decision other than offers, and reports whether anything changed.
func (cs *Campaigns) carryOut(ctx context.Context, v *CampaignView) (progressed bool, err error) {
	c, d := &v.Campaign, &v.decision
	if d.Kind == campaign.KindCampaign {
		after, err := cs.appendAction(ctx, c.ID, d.Action, d.Change)
		switch {
		case errors.Is(err, campaign.ErrStale):
			return true, nil
		case err != nil:
			return false, err
		case d.Action == campaign.ActionHalt:
			cs.metrics.halts.WithLabelValues(string(after.Cause)).Inc()
			cs.o.Logger.Warn("a campaign has halted and offers its firmware update to no more devices; check the reason, then resume or cancel the campaign", "campaign", c.ID, "stage", after.Stage, "reason", after.Reason)
		case d.Action != campaign.ActionSettle:
			cs.o.Logger.Info("a campaign has advanced", "campaign", c.ID, "stage", after.Stage, "status", after.Status)
		}
		return true, nil
	}
	var changed atomic.Bool
	err = inParallel(ctx, d.Parts, func(ctx context.Context, p int32) error {
		reply, err := cs.appendOrder(ctx, c.ID, p, d.Action, campaign.Order{Campaign: c})
		if !reflect.DeepEqual(reply.CampaignPart, &v.Parts[p]) {
			changed.Store(true)
		}
		return err
	})
	return changed.Load(), err
}

// forget deletes the campaign's rows, and then the campaign.
func (r *campaignRun) forget(ctx context.Context) error {
	err := inParallel(ctx, partitionsWhere(r.o.Registry, nil), func(ctx context.Context, p int32) error {
		for {
			if reply, err := r.appendOrder(ctx, r.id, p, campaign.PartForget, campaign.Order{}); err != nil || reply.CampaignPart == nil {
				return err
			}
		}
	})
	if err == nil {
		_, err = r.appendAction(ctx, r.id, campaign.ActionForget, campaign.Change{})
	}
	return err
}
