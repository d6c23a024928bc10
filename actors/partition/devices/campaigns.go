package devices

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
)

// Names of the values of campaigns (docs/internals/formats/campaigns.md). A campaign is kept in the
// partition of its key. Every partition keeps the other values for its own devices.
const (
	nameCampaign      = "C" // + campaign ID: campaign.Campaign
	nameCampaignDef   = "D" // + campaign ID: campaign.Campaign as the first order had it
	nameCampaignPart  = "P" // + campaign ID: campaign.Part
	nameCampaignRow   = "W" // + campaign ID, slash, device ID: campaign.Row
	nameCampaignTimer = "T" // see timerName
	nameOffer         = "O" // + device ID: latestOffer
)

// campaignRecord handles a record about a campaign as a whole.
func (d *Core) campaignRecord(r *partition.Record) error {
	id, action := string(r.Header(campaign.HeaderCampaign)), string(r.Header(device.HeaderAction))
	c, err := d.Campaign(id)
	if err != nil {
		return err
	}
	var refused error
	switch creates := action == campaign.ActionCreate || action == campaign.ActionSalvage; {
	case creates && c != nil:
		refused = fmt.Errorf("%w: %s", campaign.ErrExists, id)
	case creates:
		c = &campaign.Campaign{}
		if err := json.Unmarshal(r.Value, c); err != nil {
			return d.reject(r, fmt.Errorf("%w: cannot parse the definition of campaign %s: %w", device.ErrFormat, clip([]byte(id)), err))
		}
		if action == campaign.ActionSalvage {
			c.Salvage(r.Arrival.Time())
		} else {
			c.Create(r.Arrival.Time())
		}
		_, refused = checkCampaign(id, c)
	case c == nil:
		refused = fmt.Errorf("%w: %s", campaign.ErrNotFound, id)
	case action == campaign.ActionForget && !c.Settled:
		refused = fmt.Errorf("cannot delete campaign %s, because it has not ended or some devices have not finished the update that it offered them%.0w", id, campaign.ErrState)
	case action == campaign.ActionForget:
		d.values.put(nameCampaign+id, nil)
		d.reply(r, partition.Reply{Campaign: c})
		return nil
	default:
		var change campaign.Change
		if err := decodeOptional(r.Value, &change); err != nil {
			return d.reject(r, fmt.Errorf("%w: cannot parse the JSON request to change the state of update campaign %s: %w", device.ErrFormat, id, err))
		}
		refused = c.Step(action, change, r.Arrival.Time())
	}
	if refused != nil {
		d.reply(r, partition.Reply{Err: refused})
		return nil
	}
	d.reply(r, partition.Reply{Campaign: c})
	return d.keep(nameCampaign+id, c)
}

func decodeOptional(body []byte, into any) error {
	if len(body) == 0 {
		return nil
	}
	return json.Unmarshal(body, into)
}

// checkCampaign validates the campaign in a record, and returns its parsed condition.
func checkCampaign(id string, c *campaign.Campaign) (*query.Query, error) {
	if c == nil || c.ID != id || c.Revision < 1 {
		return nil, fmt.Errorf("%w: the log record's body does not contain the definition of campaign %q", device.ErrArgument, clip([]byte(id)))
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	q, err := query.ParseCondition(c.Where())
	if err != nil {
		return nil, fmt.Errorf("%w: invalid condition in campaign %s: %w", device.ErrArgument, id, err)
	}
	if q.From != query.Devices {
		return nil, fmt.Errorf("%w: the condition of campaign %s must select devices, not modules", device.ErrArgument, id)
	}
	return q, nil
}

// campaignDefinition returns the campaign as this partition first saw it, or nil. Only the
// definition in the result is meaningful, and the caller must not change it.
func (d *Core) campaignDefinition(id string) (*campaign.Campaign, error) {
	if c := d.campaigns[id]; c != nil {
		return c, nil
	}
	c := &campaign.Campaign{}
	if found, err := d.load(nameCampaignDef+id, c); err != nil || !found {
		return nil, err
	}
	if len(d.campaigns) >= maxJobCache {
		clear(d.campaigns)
	}
	d.campaigns[id] = c
	return c, nil
}
