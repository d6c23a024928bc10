package fleet

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/campaign"
)

// getCampaign reads a campaign, nil when there is none.
type getCampaign struct{ ID string }

func (q getCampaign) Serve(c *devices.Core) (*campaign.Campaign, error) { return c.Campaign(q.ID) }

type getCampaigns struct {
	After string
	Limit int
}

func (q getCampaigns) Serve(c *devices.Core) ([]campaign.Campaign, error) {
	return c.Campaigns(q.After, q.Limit)
}

// getCampaignPart reads what a partition knows of a campaign.
type getCampaignPart struct{ ID string }

func (q getCampaignPart) Serve(c *devices.Core) (campaign.Part, error) { return c.CampaignPart(q.ID) }

// getCampaignRows looks at a page of a campaign's rows, and returns up to Limit rows with a status.
type getCampaignRows struct {
	ID, After string
	Status    campaign.RowStatus // "" for any
	Limit     int
	InGroup   bool `json:",omitempty"`
}

type campaignRows struct {
	Rows []campaign.Row
	Next string // the last device that was looked at, or "" at the end
}

func (q getCampaignRows) Serve(c *devices.Core) (page campaignRows, err error) {
	take := func(r *campaign.Row) bool {
		if q.Status == "" || r.Status == q.Status {
			page.Rows = append(page.Rows, *r)
		}
		return len(page.Rows) < q.Limit
	}
	if q.InGroup {
		page.Next, _, err = c.CampaignRowsInGroup(q.ID, q.After, jobRowsPage, take)
	} else {
		page.Next, err = c.CampaignRows(q.ID, q.After, jobRowsPage, take)
	}
	return page, err
}

// getOffer reads the latest offer to a device, nil when there is none.
type getOffer struct{ DeviceID string }

func (q getOffer) Serve(c *devices.Core) (*campaign.Offer, error) { return c.Offer(q.DeviceID) }
