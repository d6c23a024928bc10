package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
)

const (
	// pickTimeout limits how long a call waits for the devices of a new campaign to be picked.
	pickTimeout = 5 * time.Second
	// staleAttempts is how often a call decides again after the campaign has changed in between.
	staleAttempts = 5
)

// CampaignView is a campaign with its progress.
type CampaignView struct {
	Campaign campaign.Campaign
	Parts    []campaign.Part // in the order of their partitions
	Summary  campaign.Summary
	Waiting  string // what the campaign is waiting for; see campaign.Decision

	decision campaign.Decision
}

// Create starts a campaign, whose definition includes the image and the base URL. Unless the fleet is
// very large, the devices are picked when Create returns. The error wraps device.ErrArgument,
// campaign.ErrExists, or campaign.ErrState if the hub cannot take a campaign now.
func (cs *Campaigns) Create(ctx context.Context, c campaign.Campaign, a device.Audit) (CampaignView, error) {
	if err := c.Validate(); err != nil {
		return CampaignView{}, err
	}
	if q, err := query.ParseCondition(c.Where()); err != nil {
		return CampaignView{}, fmt.Errorf("%w: invalid condition: %w", device.ErrArgument, err)
	} else if q.From != query.Devices {
		return CampaignView{}, fmt.Errorf("%w: the campaign's target condition selects from %s, but a campaign can update only devices", device.ErrArgument, q.From)
	}
	created, err := cs.add(ctx, &c, a)
	if err != nil {
		return CampaignView{}, err
	}
	defer cs.signal(c.ID)
	if v, err := cs.picked(ctx, c.ID); err == nil {
		return v, nil
	}
	// The campaign exists, and its runner picks the remaining devices.
	return newView(created, make([]campaign.Part, cs.o.Registry.Partitions()), cs.o.Now()), nil
}

// add stores a new campaign if the hub has room for it.
func (cs *Campaigns) add(ctx context.Context, c *campaign.Campaign, a device.Audit) (*campaign.Campaign, error) {
	done, err := takeTurn(ctx, &cs.creating, c.Group)
	if err != nil {
		return nil, err
	}
	defer done()
	if err := cs.checkRoom(ctx, c); err != nil {
		return nil, err
	}
	return cs.appendAction(ctx, c.ID, campaign.ActionCreate, c, devices.AuditHeaders(a)...)
}

// checkRoom returns an error if the hub cannot take a new campaign.
func (cs *Campaigns) checkRoom(ctx context.Context, added *campaign.Campaign) error {
	all, err := cs.campaignsOf(ctx, nil)
	if err != nil {
		return err
	}
	group, kept := added.Group, campaignSize(added)
	for i := range all {
		if all[i].Group == group {
			kept += campaignSize(&all[i])
		}
	}
	all = slices.DeleteFunc(all, func(c campaign.Campaign) bool { return c.Status.Ended() })
	byGroup := groupCounts{}
	for i := range all {
		byGroup[all[i].Group]++
	}
	if err := cmp.Or(byGroup.checkShare(group, "campaigns"), checkKept(group, kept, "campaigns", cs.o.History)); err != nil {
		return fmt.Errorf("%w: %w", campaign.ErrState, err)
	}
	if active := len(all); active >= campaign.MaxActive {
		return fmt.Errorf("%w: %d campaigns have not ended; wait for one to complete, or cancel one", campaign.ErrState, active)
	}
	return nil
}

// picked is Get, but first helps to pick the devices of a new campaign for up to pickTimeout. In a
// cluster, the campaign's runner may need a second to notice the campaign.
func (cs *Campaigns) picked(ctx context.Context, id string) (CampaignView, error) {
	for deadline := cs.o.Now().Add(pickTimeout); ; {
		v, err := cs.Get(ctx, id)
		d := &v.decision
		if err != nil || d.Action != campaign.PartPick && d.Action != campaign.ActionStart || cs.o.Now().After(deadline) {
			return v, err
		}
		if _, err := cs.carryOut(ctx, &v); err != nil {
			return v, err
		}
	}
}

// Pause stops new offers and stages. Open offers stay. The error wraps campaign.ErrNotFound or
// campaign.ErrState, as do the errors of Cancel, Next and Resume.
func (cs *Campaigns) Pause(ctx context.Context, id string, a device.Audit) (CampaignView, error) {
	return cs.stop(ctx, id, campaign.ActionPause, a)
}

// Cancel ends a campaign, and withdraws the offers that have not begun.
func (cs *Campaigns) Cancel(ctx context.Context, id string, a device.Audit) (CampaignView, error) {
	return cs.stop(ctx, id, campaign.ActionCancel, a)
}

// stop pauses or cancels a campaign. It tells every partition before it returns, so that no offer
// follows the answer to the operator, not even from a runner that has not noticed the change.
func (cs *Campaigns) stop(ctx context.Context, id, action string, a device.Audit) (CampaignView, error) {
	c, err := cs.appendAction(ctx, id, action, campaign.Change{}, devices.AuditHeaders(a)...)
	if err != nil {
		return CampaignView{}, err
	}
	defer cs.signal(id)
	err = inParallel(ctx, partitionsWhere(cs.o.Registry, nil), func(ctx context.Context, p int32) error {
		_, err := cs.appendOrder(ctx, id, p, campaign.PartSync, campaign.Order{Campaign: c})
		return err
	})
	if err != nil {
		return CampaignView{}, fmt.Errorf("campaign %s is %s, but the change may not have reached all devices, because not all partitions have confirmed the change yet: %w", id, c.Status, err)
	}
	return cs.Get(ctx, id)
}

// Next begins the next stage at once.
func (cs *Campaigns) Next(ctx context.Context, id string, a device.Audit) (CampaignView, error) {
	stage := 0
	return cs.proceed(ctx, id, campaign.ActionNext, a, func(v *CampaignView) (campaign.Change, error) {
		// If the next stage has just begun by itself, a second attempt must not begin yet another.
		if stage = cmp.Or(stage, v.Campaign.Stage); stage != v.Campaign.Stage {
			return campaign.Change{}, fmt.Errorf("%w: stage %d of campaign %s has just begun; check the campaign before you start another stage", campaign.ErrState, v.Campaign.Stage, id)
		}
		return campaign.CheckNext(&v.Campaign, v.Parts)
	})
}

// Resume continues a paused or halted campaign. It sets the failure limit unless haltAbove is nil.
func (cs *Campaigns) Resume(ctx context.Context, id string, haltAbove *float64, a device.Audit) (CampaignView, error) {
	return cs.proceed(ctx, id, campaign.ActionResume, a, func(v *CampaignView) (campaign.Change, error) {
		if c := &v.Campaign; c.Cause == campaign.CauseImage && cs.imageMissing(ctx, c.Image) {
			return campaign.Change{}, fmt.Errorf("%w: %s", campaign.ErrState, missingImage(c.Image))
		}
		return campaign.CheckResume(&v.Campaign, v.Parts, haltAbove)
	})
}

// proceed appends an action that check must allow for the campaign's current state.
func (cs *Campaigns) proceed(ctx context.Context, id, action string, a device.Audit, check func(*CampaignView) (campaign.Change, error)) (CampaignView, error) {
	defer cs.signal(id)
	for attempt := 1; ; attempt++ {
		v, err := cs.picked(ctx, id)
		if err != nil {
			return CampaignView{}, err
		}
		change, err := check(&v)
		if err == nil {
			_, err = cs.appendAction(ctx, id, action, change, devices.AuditHeaders(a)...)
		}
		if err == nil {
			return cs.Get(ctx, id)
		}
		if !errors.Is(err, campaign.ErrStale) || attempt == staleAttempts {
			return CampaignView{}, err
		}
	}
}

// Get returns a campaign with its progress. The error wraps campaign.ErrNotFound for an unknown ID.
func (cs *Campaigns) Get(ctx context.Context, id string) (CampaignView, error) {
	for attempt := 1; ; attempt++ {
		c, err := cs.read(ctx, id)
		if err != nil {
			return CampaignView{}, err
		}
		// A part that is ahead of the campaign usually means that the campaign changed between the two
		// reads. The view would then pair an old stage and status with new counts.
		v, err := cs.view(ctx, c)
		if err != nil || v.decision.Action != campaign.ActionOvertake || attempt == staleAttempts {
			return v, err
		}
	}
}

// List returns all campaigns, the newest first.
func (cs *Campaigns) List(ctx context.Context) ([]CampaignView, error) {
	all, err := cs.campaignsOf(ctx, nil)
	if err != nil {
		return nil, err
	}
	views := make([]CampaignView, len(all))
	for i := range all {
		if views[i], err = cs.view(ctx, &all[i]); err != nil {
			return nil, err
		}
	}
	return views, nil
}

// Using returns the ID of a campaign that still needs an image, or "" if there is none.
func (cs *Campaigns) Using(ctx context.Context, name, version string) (string, error) {
	all, err := cs.campaignsOf(ctx, nil)
	for i := range all {
		if c := &all[i]; !c.Settled && c.Image.Name == name && c.Image.Version == version {
			return c.ID, nil
		}
	}
	return "", err
}

// Offer returns the latest offer that a device has had, or nil if there is none.
func (cs *Campaigns) Offer(ctx context.Context, deviceID string) (*campaign.Offer, error) {
	return registry.ReadDevice(ctx, cs.o.Registry, deviceID, getOffer{deviceID})
}

// Answer applies a device's feedback, and reports whether anything changed. Feedback that is repeated or
// that belongs to an earlier offer changes nothing and is no error.
func (cs *Campaigns) Answer(ctx context.Context, deviceID string, a campaign.Answer) (changed bool, err error) {
	body, err := json.Marshal(a)
	if err != nil {
		return false, err
	}
	reply, err := cs.o.Registry.Call(ctx, campaign.KindAnswer, deviceID, body, nil)
	return reply.Changed, err
}

func (cs *Campaigns) read(ctx context.Context, id string) (*campaign.Campaign, error) {
	c, err := registry.ReadDevice(ctx, cs.o.Registry, campaign.Key(id), getCampaign{id})
	if err == nil && c == nil {
		err = fmt.Errorf("%w: %s", campaign.ErrNotFound, id)
	}
	return c, err
}

// view reads the parts of a campaign.
func (cs *Campaigns) view(ctx context.Context, c *campaign.Campaign) (CampaignView, error) {
	// With a later time, a slow read could let the wait between two stages look longer than it was.
	now := cs.o.Now()
	parts, err := registry.AskAll(ctx, cs.o.Registry, getCampaignPart{c.ID})
	if err != nil {
		return CampaignView{}, err
	}
	return newView(c, parts, now), nil
}

func newView(c *campaign.Campaign, parts []campaign.Part, now time.Time) CampaignView {
	d := campaign.Decide(c, parts, now)
	return CampaignView{Campaign: *c, Parts: parts, Summary: campaign.Summarize(c, parts), Waiting: d.Waiting, decision: d}
}

// campaignsOf returns the campaigns of some partitions, or of all if which is nil, the newest first.
func (cs *Campaigns) campaignsOf(ctx context.Context, which func(partition int32) bool) ([]campaign.Campaign, error) {
	all, err := listAll(ctx, cs.o.Registry, partitionsWhere(cs.o.Registry, which), func(after *campaign.Campaign) registry.Request[[]campaign.Campaign] {
		return getCampaigns{after.ID, listPage}
	})
	slices.SortFunc(all, func(a, b campaign.Campaign) int {
		return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(a.ID, b.ID))
	})
	return all, err
}

// appendAction appends a record of the campaign itself, and returns the campaign afterwards.
func (cs *Campaigns) appendAction(ctx context.Context, id, action string, body any, h ...partition.Header) (*campaign.Campaign, error) {
	reply, err := cs.call(ctx, campaign.KindCampaign, campaign.Key(id), id, action, body, h)
	return reply.Campaign, err
}

// appendOrder appends a record for the campaign's devices in one partition.
func (cs *Campaigns) appendOrder(ctx context.Context, id string, p int32, action string, order campaign.Order) (partition.Reply, error) {
	return cs.call(ctx, campaign.KindPart, cs.o.Registry.KeyIn(campaign.Key(id), p), id, action, order, nil)
}

func (cs *Campaigns) call(ctx context.Context, kind, key, id, action string, body any, h []partition.Header) (partition.Reply, error) {
	value, err := json.Marshal(body)
	if err != nil {
		return partition.Reply{}, err
	}
	h = append(h, partition.Header{Key: campaign.HeaderCampaign, Value: []byte(id)}, partition.Header{Key: device.HeaderAction, Value: []byte(action)})
	return cs.o.Registry.Call(ctx, kind, key, value, h)
}
