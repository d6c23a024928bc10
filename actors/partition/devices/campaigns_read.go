package devices

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/campaign"
)

// Campaign returns a campaign of this partition, or nil if there is none.
func (d *Core) Campaign(id string) (*campaign.Campaign, error) {
	var c campaign.Campaign
	if found, err := d.load(nameCampaign+id, &c); err != nil || !found {
		return nil, err
	}
	return &c, nil
}

// Campaigns returns up to limit campaigns of this partition with IDs above after, in order of ID.
func (d *Core) Campaigns(after string, limit int) ([]campaign.Campaign, error) {
	return loadPage[campaign.Campaign](d, nameCampaign, after, limit)
}

// CampaignDefinitions is like Campaigns, but returns the definitions of the campaigns that have a part
// in this partition.
func (d *Core) CampaignDefinitions(after string, limit int) ([]campaign.Campaign, error) {
	return loadPage[campaign.Campaign](d, nameCampaignDef, after, limit)
}

// CampaignPart returns what this partition knows of a campaign, or the zero value.
func (d *Core) CampaignPart(id string) (part campaign.Part, err error) {
	_, err = d.load(nameCampaignPart+id, &part)
	return part, err
}

// CampaignRows calls visit with up to limit rows of a campaign whose devices are above after, in
// order, until visit returns false. It returns the device to continue after, or "" at the end.
func (d *Core) CampaignRows(id, after string, limit int, visit func(*campaign.Row) bool) (next string, err error) {
	part, err := d.CampaignPart(id)
	if err != nil {
		return "", err
	}
	prefix := campaignRowName(id, "")
	err = d.values.scan(prefix, prefix+after, func(name string, v []byte) (bool, error) {
		var row campaign.Row
		if err := json.Unmarshal(v, &row); err != nil {
			return false, fmt.Errorf("%w: %s: %w", partition.ErrCorrupt, name, err)
		}
		row.Device, row.Stage = name[len(prefix):], part.StageOf(row.Place)
		limit--
		if !visit(&row) || limit <= 0 {
			next = name[len(prefix):]
		}
		return next == "", nil
	})
	return next, err
}

// campaignRow returns a device's row without its stage, or nil if the campaign has none.
func (d *Core) campaignRow(id, deviceID string) (*campaign.Row, error) {
	row := &campaign.Row{Device: deviceID}
	if found, err := d.load(campaignRowName(id, deviceID), row); err != nil || !found {
		return nil, err
	}
	return row, nil
}

// Offer returns the latest offer that a device has had, open or not. It returns nil if the device
// has had none, or if the offer's campaign is forgotten.
func (d *Core) Offer(deviceID string) (*campaign.Offer, error) {
	latest, row, err := d.offerRow(deviceID)
	if err != nil || row == nil {
		return nil, err
	}
	def, err := d.campaignDefinition(latest.Campaign)
	if err != nil || def == nil {
		return nil, err
	}
	offer := def.NewOffer(deviceID, latest.ID)
	offer.Status, offer.Detail, offer.Confirming = row.Status, row.Detail, row.Confirming
	// A row that a halt sent back to waiting has no time of offer, and nothing to cancel.
	if !latest.Answered && (offer.Open() || row.Status == campaign.RowCancelled && !row.Offered.IsZero()) {
		part, err := d.CampaignPart(latest.Campaign)
		if err != nil {
			return nil, err
		}
		inside, err := d.inGroup(def.Group, deviceID) // the cancellation must not reach beyond the group either
		if err != nil {
			return nil, err
		}
		offer.Cancelling = part.Status == campaign.Cancelled && inside
	}
	return &offer, nil
}
