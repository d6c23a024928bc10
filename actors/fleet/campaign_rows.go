package fleet

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/fanout"
)

// maxRows bounds the rows that one call of Rows returns.
const maxRows = 1000

// RowQuery selects rows of a campaign.
type RowQuery struct {
	Status campaign.RowStatus // "" for any
	After  string             // a device ID; "" for the first page
	Limit  int                // 0: as many as one call can return
	// InGroup leaves out the devices that are no longer in the campaign's group.
	InGroup bool
}

// Rows returns a page of a campaign's rows in the order of their device IDs, and the value of
// RowQuery.After for the next page, which is "" at the end.
func (cs *Campaigns) Rows(ctx context.Context, id string, q RowQuery) (rows []campaign.Row, next string, err error) {
	if _, err := cs.read(ctx, id); err != nil {
		return nil, "", err
	}
	if q.Limit <= 0 || q.Limit > maxRows {
		q.Limit = maxRows
	}
	for next = q.After; ; {
		pages, err := fanout.Collect(ctx, cs.o.Registry.Partitions(), func(ctx context.Context, p int32) (campaignRows, error) {
			return registry.Read(ctx, cs.o.Registry, p, getCampaignRows{id, next, q.Status, q.Limit + 1, q.InGroup})
		})
		if err != nil {
			return nil, "", err
		}
		merged := mergeRows(pages)
		rows, next = append(rows, merged.Rows...), merged.Next
		if len(rows) > q.Limit {
			return rows[:q.Limit], rows[q.Limit-1].Device, nil
		}
		if next == "" {
			return rows, "", nil
		}
	}
}

// mergeRows merges the pages of all partitions. The result ends where the first of the pages ends,
// because that partition may have further rows that come before those of the other pages.
func mergeRows(pages []campaignRows) (merged campaignRows) {
	for _, page := range pages {
		merged.Rows = append(merged.Rows, page.Rows...)
		if page.Next != "" && (merged.Next == "" || page.Next < merged.Next) {
			merged.Next = page.Next
		}
	}
	merged.Rows = slices.DeleteFunc(merged.Rows, func(r campaign.Row) bool { return merged.Next != "" && r.Device > merged.Next })
	slices.SortFunc(merged.Rows, func(a, b campaign.Row) int { return cmp.Compare(a.Device, b.Device) })
	return merged
}
