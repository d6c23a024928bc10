package updates

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/fleet"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/features/updates/campaignapi"
)

// groupCampaigns is the view of a user who is limited to the devices of a condition. It has only the
// campaigns that were created with that condition, because any other campaign can name or reach other devices.
type groupCampaigns struct {
	all       campaignsAdapter
	condition string
}

func (a campaignsAdapter) InGroup(condition string) campaignapi.Runner {
	return groupCampaigns{a, condition}
}

// InGroup returns the same view, which cannot be widened.
func (g groupCampaigns) InGroup(string) campaignapi.Runner { return g }

func (g groupCampaigns) Image(ctx context.Context, name, version string) (campaign.Image, error) {
	return g.all.Image(ctx, name, version)
}

func (g groupCampaigns) Create(ctx context.Context, c campaign.Campaign, audit device.Audit) (campaignapi.State, error) {
	c.LimitTo(g.condition)
	return g.all.Create(ctx, c, audit)
}

// find returns a campaign of the group with the progress of all its devices.
func (g groupCampaigns) find(ctx context.Context, id string) (campaignapi.State, error) {
	s, err := g.all.Get(ctx, id)
	if err == nil && s.Campaign.Group != g.condition {
		return campaignapi.State{}, fmt.Errorf("%w: %s", campaign.ErrNotFound, id)
	}
	return s, err
}

// tallied sets the state's Remaining if a device has left the group.
func (g groupCampaigns) tallied(ctx context.Context, s campaignapi.State) (campaignapi.State, error) {
	tally, err := g.all.campaigns.Tally(ctx, s.Campaign.ID)
	if tally.Left > 0 {
		s.Remaining = &tally
	}
	return s, err
}

func (g groupCampaigns) Get(ctx context.Context, id string) (campaignapi.State, error) {
	s, err := g.find(ctx, id)
	if err != nil {
		return s, err
	}
	return g.tallied(ctx, s)
}

func (g groupCampaigns) List(ctx context.Context) (own []campaignapi.State, err error) {
	all, err := g.all.List(ctx)
	if err != nil {
		return nil, err
	}
	for i := range all {
		if all[i].Campaign.Group != g.condition {
			continue
		}
		s, err := g.tallied(ctx, all[i])
		if err != nil {
			return nil, err
		}
		own = append(own, s)
	}
	return own, nil
}

func (g groupCampaigns) Rows(ctx context.Context, id string, status campaign.RowStatus, after string, limit int) ([]campaign.Row, string, error) {
	if _, err := g.find(ctx, id); err != nil {
		return nil, "", err
	}
	return g.all.campaigns.Rows(ctx, id, fleet.RowQuery{Status: status, After: after, Limit: limit, InGroup: true})
}

// change runs an action on a campaign of the group.
func (g groupCampaigns) change(ctx context.Context, id string, audit device.Audit, action func(context.Context, string, device.Audit) (campaignapi.State, error)) (campaignapi.State, error) {
	before, err := g.Get(ctx, id)
	if err != nil {
		return before, err
	}
	s, err := action(ctx, id, audit)
	switch {
	case errors.Is(err, campaign.ErrState) && before.Remaining != nil: // the text may count devices that have left
		return s, fmt.Errorf("campaign %s is %s, and its stage or its failures do not allow this action; check the campaign, and raise its failure limit or cancel it%.0w", id, before.Campaign.Status, campaign.ErrState)
	case err != nil:
		return s, err
	}
	return g.tallied(ctx, s)
}

func (g groupCampaigns) Next(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return g.change(ctx, id, audit, g.all.Next)
}

func (g groupCampaigns) Pause(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return g.change(ctx, id, audit, g.all.Pause)
}

func (g groupCampaigns) Resume(ctx context.Context, id string, haltAbove *float64, audit device.Audit) (campaignapi.State, error) {
	return g.change(ctx, id, audit, func(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
		return g.all.Resume(ctx, id, haltAbove, audit)
	})
}

func (g groupCampaigns) Cancel(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return g.change(ctx, id, audit, g.all.Cancel)
}

// Offer leaves out the ID of a campaign that the group cannot see. The caller has checked the device.
func (g groupCampaigns) Offer(ctx context.Context, deviceID string) (*campaign.Offer, error) {
	offer, err := g.all.Offer(ctx, deviceID)
	if err != nil || offer == nil {
		return nil, err
	}
	if _, err = g.find(ctx, offer.Campaign); errors.Is(err, campaign.ErrNotFound) {
		offer.Campaign, err = "", nil
	}
	return offer, err
}
