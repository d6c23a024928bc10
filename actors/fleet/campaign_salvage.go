package fleet

import (
	"cmp"
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/campaign"
)

// salvageParts looks for parts without a campaign, once in each partition that this process owns.
//
// The partitions of a backup are not from exactly the same moment, so a restored hub can have offers of
// a campaign that is missing from the backup. Without a runner, those offers would stay open for ever.
func (cs *Campaigns) salvageParts(ctx context.Context) error {
	for _, p := range partitionsWhere(cs.o.Registry, func(p int32) bool { return !cs.salvaged[p] && cs.o.Registry.Owns(p) }) {
		if err := cs.salvagePartition(ctx, p); err != nil {
			return err
		}
		cs.salvaged[p] = true
	}
	return nil
}

func (cs *Campaigns) salvagePartition(ctx context.Context, p int32) error {
	for after := ""; ; {
		var page []campaign.Campaign
		var unreadable error
		err := cs.o.Registry.Do(ctx, p, func(c *devices.Core) { page, unreadable = c.CampaignDefinitions(after, listPage) })
		if err := cmp.Or(err, unreadable); err != nil {
			return err
		}
		for i := range page {
			if err := cs.salvage(ctx, &page[i]); err != nil {
				return err
			}
		}
		if len(page) < listPage {
			return nil
		}
		after = page[len(page)-1].ID
	}
}

// salvage stores a definition as a cancelled campaign, if the campaign has parts but does not exist. The
// campaign's runner then withdraws the offers, as after any cancellation.
func (cs *Campaigns) salvage(ctx context.Context, c *campaign.Campaign) error {
	if _, err := cs.read(ctx, c.ID); !errors.Is(err, campaign.ErrNotFound) {
		return err
	}
	// The parts are read after the campaign, so a campaign that was just forgotten has none.
	v, err := cs.view(ctx, c)
	if err != nil {
		return err
	}
	var newest int64
	for i := range v.Parts {
		newest = max(newest, v.Parts[i].Revision)
	}
	if newest == 0 {
		return nil
	}
	c.Revision = newest + 1
	switch salvaged, err := cs.appendAction(ctx, c.ID, campaign.ActionSalvage, c); {
	case err == nil:
		cs.o.Logger.Warn("a campaign was cancelled by the hub; to update the remaining devices, create a new campaign", "campaign", c.ID, "reason", salvaged.Reason)
	case !errors.Is(err, campaign.ErrExists):
		return err
	}
	return nil
}
