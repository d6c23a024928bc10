package devices

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// latestOffer leads from a device to the row of its latest offer. It is kept outside the twin,
// because any service can write to the twin, and the offer decides what the device may download.
type latestOffer struct {
	ID       int64  `json:"id"`
	Campaign string `json:"campaign,omitempty"` // empty after the campaign is forgotten
	// Answered says that the device has confirmed or rejected the campaign's cancellation.
	Answered bool `json:"answered,omitempty"`
}

// offerRow returns a device's latest offer and its row. The row is nil if there is no such offer.
func (d *Core) offerRow(deviceID string) (latest latestOffer, row *campaign.Row, err error) {
	if _, err := d.load(nameOffer+deviceID, &latest); err != nil || latest.Campaign == "" {
		return latest, nil, err
	}
	row, err = d.campaignRow(latest.Campaign, deviceID)
	return latest, row, err
}

// offer gives a waiting row its offer, or the outcome that explains why it gets none.
func (p *partChange) offer(row campaign.Row) error {
	d := p.d
	doc, err := d.Get(device.Ref{Device: row.Device})
	if err != nil {
		return err
	}
	latest, other, err := d.offerRow(row.Device)
	switch {
	case err != nil:
		return err
	case doc == nil:
		return p.end(row, campaign.RowSkipped, reasonDeleted)
	case p.def.Group != "" && !d.groupContains(p.def.Group, doc):
		return p.end(row, campaign.RowSkipped, reasonLeftGroup)
	case other != nil && other.Status.Open() && p.def.Group != "": // the other campaign may be hidden from the group
		return p.end(row, campaign.RowSkipped, "the device has an open offer from another campaign")
	case other != nil && other.Status.Open():
		return p.end(row, campaign.RowSkipped, "the device has an open offer from campaign "+latest.Campaign)
	}
	offer := p.def.NewOffer(row.Device, campaign.NextOfferID(latest.ID, p.at))
	n := *doc
	patch, err := replacement(&n.Twin.Desired, offer.Desired())
	if err != nil {
		return err
	}
	if err := d.changeDesired(p.r, &n, patch); err != nil {
		return p.end(row, campaign.RowFailed, "the twin cannot take the offer: "+err.Error())
	}
	if err := d.keepConfigured(p.r, &n); err != nil {
		return err
	}
	if err := d.keep(nameOffer+row.Device, &latestOffer{ID: offer.ID, Campaign: p.def.ID}); err != nil {
		return err
	}
	offered := row
	offered.Status, offered.OfferID, offered.Offered = campaign.RowOffered, offer.ID, p.at
	offered.Offers++
	return p.keepRow(row, offered)
}

// replacement returns a merge patch that makes value the whole of the update property in a section.
func replacement(s *device.Section, value any) ([]byte, error) {
	patch, err := json.Marshal(map[string]any{campaign.Property: value})
	old, _ := s.Members().Member(campaign.Property, false)
	if err != nil || !old.Exists() || !old.Object() {
		return patch, err
	}
	wanted, err := device.DecodePatch(string(patch))
	if err != nil {
		return nil, err
	}
	current, err := device.DecodePatch(string(old.AppendJSON(nil)))
	if err != nil {
		return nil, err
	}
	return json.Marshal(device.RemovalPatch(map[string]any{campaign.Property: current}, wanted))
}

// changeDesired merges a patch into the desired properties of a copy of a device.
func (d *Core) changeDesired(r *partition.Record, n *Device, patch []byte) error {
	body := fmt.Appendf(nil, `{"properties":{"desired":%s}}`, patch)
	_, err := d.changeTwin(r, n, &device.TwinChange{DeviceID: n.Identity.DeviceID, Body: body})
	return err
}

// withdraw removes the offer from a device's twin.
func (d *Core) withdraw(r *partition.Record, deviceID string) error {
	doc, err := d.Get(device.Ref{Device: deviceID})
	if err != nil || doc == nil {
		return err
	}
	n := *doc
	if removed, err := d.removeOffer(r, &n); err != nil || !removed {
		return err
	}
	return d.keepConfigured(r, &n)
}

// removeOffer removes the offer from a copy of a device, and reports whether the twin had one.
func (d *Core) removeOffer(r *partition.Record, n *Device) (bool, error) {
	if offer, _ := n.Twin.Desired.Members().Member(campaign.Property, false); !offer.Exists() {
		return false, nil
	}
	if err := d.changeDesired(r, n, []byte(`{"`+campaign.Property+`":null}`)); err != nil {
		return false, fmt.Errorf("cannot withdraw the firmware update that was offered to device %s: %w", n.Identity.DeviceID, err)
	}
	return true, nil
}

// reportedAnswer applies the answer, if there is one, in a patch that the twin has accepted.
func (d *Core) reportedAnswer(r *partition.Record) error {
	if !campaign.MayAnswer(r.Value) || len(r.Header(device.HeaderModule)) > 0 {
		return nil
	}
	id := string(r.Key)
	latest, row, err := d.offerRow(id)
	if err != nil || row == nil || !row.Status.Open() {
		return err
	}
	a, ok := campaign.ParseAnswer(r.Value)
	if !ok {
		return nil
	}
	if a.ID == 0 { // an earlier patch has set the ID
		doc, err := d.Get(device.Ref{Device: id})
		if err != nil || doc == nil {
			return err
		}
		merged, _ := campaign.ParseAnswer(doc.Twin.Reported.AppendDocument(nil))
		a.ID = merged.ID
	}
	_, err = d.applyAnswer(r, latest.Campaign, *row, a)
	return err
}

// applyAnswer changes a row by the device's answer, and reports whether the row changed.
func (d *Core) applyAnswer(r *partition.Record, id string, row campaign.Row, a campaign.Answer) (bool, error) {
	answered := row
	if !answered.Apply(a, r.Arrival.Time()) {
		return false, nil
	}
	return true, d.changeRow(r, id, func(p *partChange) error {
		if answered.Status == campaign.RowSucceeded && p.def.Confirm != "" {
			answered.AwaitConfirmation()
		}
		if err := p.keepRow(row, answered); err != nil || !answered.Confirming {
			return err
		}
		_, err := p.confirm(answered)
		return err
	})
}

// changeRow calls change with the part of a campaign that has rows here, and stores the part.
func (d *Core) changeRow(r *partition.Record, id string, change func(*partChange) error) error {
	p, err := d.changePart(r, id)
	if err != nil {
		return err
	}
	if p.def == nil {
		return fmt.Errorf("%w: campaign %s has stored device statuses, but its definition is missing", partition.ErrCorrupt, id)
	}
	if err := change(p); err != nil {
		return err
	}
	return p.save()
}

// answerRecord handles a device's feedback through DDI. Unlike a patch of reported properties, the
// record leaves the twin alone unless it changes the status of the current offer.
func (d *Core) answerRecord(r *partition.Record) error {
	var a campaign.Answer
	if err := json.Unmarshal(r.Value, &a); err != nil {
		return d.reject(r, fmt.Errorf("%w: cannot parse a device's response to the firmware update that it was offered: %w", device.ErrFormat, err))
	}
	id := string(r.Key)
	offer, err := d.Offer(id)
	if err != nil {
		return err
	}
	changed := false
	if offer != nil && offer.ID == a.ID {
		if changed, err = d.feedbackOn(r, offer, a); err != nil {
			return err
		}
		if offer, err = d.Offer(id); err != nil {
			return err
		}
	}
	d.reply(r, partition.Reply{Offer: offer, Changed: changed})
	return nil
}

// feedbackOn applies feedback on a device's latest offer, and reports whether anything changed.
func (d *Core) feedbackOn(r *partition.Record, offer *campaign.Offer, a campaign.Answer) (bool, error) {
	latest, row, err := d.offerRow(string(r.Key))
	if err != nil {
		return false, err
	}
	if a.Status == campaign.CancelConfirmed || a.Status == campaign.CancelRejected {
		if !offer.Cancelling {
			return false, nil
		}
		return true, d.answerCancellation(r, latest, *row, a)
	}
	if changed, err := d.applyAnswer(r, latest.Campaign, *row, a); err != nil || !changed {
		return false, err
	}
	a.Version, a.Detail = offer.Image.Version, campaign.CutDetail(a.Detail)
	return true, d.reportAnswer(r, row.Device, a)
}

// answerCancellation notes that a device has confirmed or rejected the cancellation of its offer. A
// device that rejects it goes on installing, and its outcome counts.
func (d *Core) answerCancellation(r *partition.Record, latest latestOffer, row campaign.Row, a campaign.Answer) error {
	latest.Answered = true
	if err := d.keep(nameOffer+row.Device, &latest); err != nil || a.Status == campaign.CancelRejected || !row.Status.Open() {
		return err
	}
	err := d.changeRow(r, latest.Campaign, func(p *partChange) error { return p.end(row, campaign.RowCancelled, a.Detail) })
	if err != nil {
		return err
	}
	return d.withdraw(r, row.Device)
}

// reportAnswer writes an answer to the reported properties, as a device with a twin client would.
func (d *Core) reportAnswer(r *partition.Record, deviceID string, a campaign.Answer) error {
	doc, err := d.Get(device.Ref{Device: deviceID})
	if err != nil || doc == nil {
		return err
	}
	n := *doc
	patch, err := replacement(&n.Twin.Reported, a)
	if err != nil {
		return err
	}
	_, delta, err := n.Twin.PatchReported(patch, r.Arrival.Time())
	if isRefusal(err) {
		return nil // the reported properties are full; the row has the answer all the same
	}
	if err != nil {
		return err
	}
	n.Presence.LastActivity = r.Arrival.Time()
	d.twinEvent(r, &n, false, &delta)
	return d.keepConfigured(r, &n)
}

const reasonDeleted = "the device was deleted"

// leaveCampaigns ends the rows of a device that is being deleted, so that a new device with the same
// ID inherits neither an offer nor a place in a stage.
func (d *Core) leaveCampaigns(r *partition.Record, deviceID string) error {
	var ids []string
	err := d.values.scan(nameCampaignPart, "", func(name string, _ []byte) (bool, error) {
		ids = append(ids, name[len(nameCampaignPart):])
		return true, nil
	})
	if err != nil {
		return err
	}
	for _, id := range ids {
		row, err := d.campaignRow(id, deviceID)
		if err == nil && row != nil && !row.Status.Ended() {
			err = d.changeRow(r, id, func(p *partChange) error {
				if p.part.StageOf(row.Place) == 0 {
					return nil // if the row gets a stage later, its offer finds that the device is gone
				}
				return p.end(*row, campaign.RowSkipped, reasonDeleted)
			})
		}
		if err != nil {
			return err
		}
	}
	latest, err := d.values.get(nameOffer + deviceID)
	if latest != nil {
		d.values.put(nameOffer+deviceID, nil)
	}
	return err
}
