package updates

import (
	"context"

	"github.com/gemello/gemello/actors/fleet"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/features/updates/campaignapi"
)

// campaignsAdapter serves the admin API from the node's campaigns and the catalog of images.
type campaignsAdapter struct {
	campaigns *fleet.Campaigns
	images    *Catalog
	baseURL   string
}

func campaignState(v fleet.CampaignView, err error) (campaignapi.State, error) {
	return campaignapi.State{Campaign: v.Campaign, Parts: v.Parts}, err
}

func (a campaignsAdapter) Image(ctx context.Context, name, version string) (campaign.Image, error) {
	return a.images.Get(ctx, name, version)
}

func (a campaignsAdapter) Create(ctx context.Context, c campaign.Campaign, audit device.Audit) (campaignapi.State, error) {
	if err := a.images.CheckSignature(c.Image); err != nil {
		return campaignapi.State{}, err
	}
	c.BaseURL = a.baseURL
	return campaignState(a.campaigns.Create(ctx, c, audit))
}

func (a campaignsAdapter) Get(ctx context.Context, id string) (campaignapi.State, error) {
	return campaignState(a.campaigns.Get(ctx, id))
}

func (a campaignsAdapter) List(ctx context.Context) ([]campaignapi.State, error) {
	views, err := a.campaigns.List(ctx)
	states := make([]campaignapi.State, len(views))
	for i := range views {
		states[i] = campaignapi.State{Campaign: views[i].Campaign, Parts: views[i].Parts}
	}
	return states, err
}

func (a campaignsAdapter) Rows(ctx context.Context, id string, status campaign.RowStatus, after string, limit int) ([]campaign.Row, string, error) {
	return a.campaigns.Rows(ctx, id, fleet.RowQuery{Status: status, After: after, Limit: limit})
}

func (a campaignsAdapter) Next(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return campaignState(a.campaigns.Next(ctx, id, audit))
}

func (a campaignsAdapter) Pause(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return campaignState(a.campaigns.Pause(ctx, id, audit))
}

func (a campaignsAdapter) Resume(ctx context.Context, id string, haltAbove *float64, audit device.Audit) (campaignapi.State, error) {
	return campaignState(a.campaigns.Resume(ctx, id, haltAbove, audit))
}

func (a campaignsAdapter) Cancel(ctx context.Context, id string, audit device.Audit) (campaignapi.State, error) {
	return campaignState(a.campaigns.Cancel(ctx, id, audit))
}

func (a campaignsAdapter) Offer(ctx context.Context, deviceID string) (*campaign.Offer, error) {
	return a.campaigns.Offer(ctx, deviceID)
}
