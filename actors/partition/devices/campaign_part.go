package devices

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
)

// offerPage bounds the twins that one record changes, so that telemetry does not wait long for it.
const offerPage = 200

// partChange is the work of one record on a campaign's part and rows.
//
// The runner sends orders to whole partitions, and the core chooses the rows. An order is therefore
// harmless when it is repeated, or when it comes late from a runner that has lost the campaign:
//
//   - Only a waiting row gets an offer, and only if its place is below the current stage's quota.
//   - The part keeps the newest revision of the campaign that it has seen, so no offer follows a
//     pause, halt or cancellation.
//   - Timeouts are compared with the record's time, never with the runner's clock.
//
// Every change of a row goes through keepRow, which maintains the part's counts and the timers. Each
// open row has one timer, a value whose name sorts by the row's deadline. Without timers, finding the
// next timeout would read all rows of the campaign.
type partChange struct {
	d    *Core
	r    *partition.Record
	at   time.Time
	def  *campaign.Campaign
	part campaign.Part
}

// changePart loads a campaign's part for r. The definition is nil if the partition has no such part.
func (d *Core) changePart(r *partition.Record, id string) (*partChange, error) {
	p := &partChange{d: d, r: r, at: r.Arrival.Time()}
	var err error
	if p.def, err = d.campaignDefinition(id); err != nil {
		return nil, err
	}
	p.part, err = d.CampaignPart(id)
	return p, err
}

func (p *partChange) save() error { return p.d.keep(nameCampaignPart+p.def.ID, &p.part) }

// campaignPart handles an order for all devices of a campaign in this partition.
func (d *Core) campaignPart(r *partition.Record) error {
	id, action := string(r.Header(campaign.HeaderCampaign)), string(r.Header(device.HeaderAction))
	p, err := d.changePart(r, id)
	if err != nil {
		return err
	}
	switch action {
	case campaign.PartForget:
		return p.forget()
	case campaign.PartPick, campaign.PartSync, campaign.PartOffer:
	default:
		return d.reject(r, fmt.Errorf("%w: unknown action %q in a request for the devices of an update campaign", device.ErrArgument, clip([]byte(action))))
	}
	var order campaign.Order
	if err := json.Unmarshal(r.Value, &order); err != nil {
		return d.reject(r, fmt.Errorf("%w: cannot parse the JSON instructions that this partition received for update campaign %s: %w", device.ErrFormat, clip([]byte(id)), err))
	}
	q, err := checkCampaign(id, order.Campaign)
	if err != nil {
		return d.reject(r, err)
	}
	if p.def == nil {
		p.def = order.Campaign
		if err := d.keep(nameCampaignDef+id, p.def); err != nil {
			return err
		}
	}
	p.part.Adopt(order.Campaign, d.o.Partition)
	handled := 0
	switch {
	case action == campaign.PartPick:
		err = p.pick(q)
		p.part.Adopt(order.Campaign, d.o.Partition) // after a restore, the campaign may have started already
	case action == campaign.PartSync:
		handled, err = p.sync()
	case order.Campaign.Revision == p.part.Revision:
		handled, err = p.offerPage(min(cmp.Or(max(order.Limit, 0), offerPage), offerPage))
	}
	if err != nil {
		return err
	}
	d.reply(r, partition.Reply{CampaignPart: &p.part, Count: handled})
	return p.save()
}

// pick adds a row for each device of the next page that matches the condition.
func (p *partChange) pick(q *query.Query) (err error) {
	if p.part.Picked {
		return nil
	}
	p.part.Picked, err = p.d.pickNext(q, p.def.Group, &p.part.Cursor, func(id string) error {
		row := campaign.Row{Place: p.part.Total, Status: campaign.RowWaiting}
		p.part.Total++
		p.part.Rest.Waiting++
		return p.d.keep(campaignRowName(p.def.ID, id), &row)
	})
	if p.part.Picked {
		p.part.Cursor = ""
	}
	return err
}

// waitingRows returns up to limit waiting rows whose places are below end, and moves the cursor past
// them. The caller must give each of them another status.
func (p *partChange) waitingRows(end int64, limit int) (rows []campaign.Row, err error) {
	_, err = p.d.CampaignRows(p.def.ID, p.part.Cursor, 4*closePage, func(row *campaign.Row) bool {
		if row.Place >= end {
			return false
		}
		if p.part.Cursor = row.Device; row.Status == campaign.RowWaiting {
			rows = append(rows, *row)
		}
		return len(rows) < limit
	})
	return rows, err
}

// offerPage makes up to limit offers, and returns how many rows it handled.
func (p *partChange) offerPage(limit int) (int, error) {
	if p.part.Status != campaign.Running || p.part.Offerable() == 0 {
		return 0, nil
	}
	rows, err := p.waitingRows(p.part.Quotas[min(p.part.Stage, len(p.part.Quotas))-1], limit)
	if err != nil {
		return 0, err
	}
	for _, row := range rows {
		if err := p.offer(row); err != nil {
			return 0, err
		}
	}
	return len(rows), nil
}

// sync ends a page of the rows that have timed out or that the campaign's status rules out. It
// returns how many rows it changed.
func (p *partChange) sync() (changed int, err error) {
	stopped := p.part.Status == campaign.Halted || p.part.Status == campaign.Cancelled
	p.part.Due = time.Time{}
	for _, status := range []campaign.RowStatus{campaign.RowInstalling, campaign.RowOffered} {
		ids, next, err := p.timers(status, stopped && status == campaign.RowOffered)
		if err != nil {
			return 0, err
		}
		for _, id := range ids {
			if err := p.closeOffer(id); err != nil {
				return 0, err
			}
		}
		changed += len(ids)
		if !next.IsZero() && (p.part.Due.IsZero() || next.Before(p.part.Due)) {
			p.part.Due = next
		}
	}
	if p.part.Status != campaign.Cancelled || p.part.Counts().Waiting == 0 {
		return changed, nil
	}
	rows, err := p.waitingRows(p.part.Total, closePage)
	if err != nil {
		return 0, err
	}
	for _, row := range rows {
		if err := p.end(row, campaign.RowCancelled, ""); err != nil {
			return 0, err
		}
	}
	return changed + len(rows), nil
}

// timers returns a page of the devices with a status that have timed out, or of all devices with
// that status. It also returns the next deadline after them, or the zero time.
func (p *partChange) timers(status campaign.RowStatus, all bool) (ids []string, next time.Time, err error) {
	prefix := timerPrefix(p.def.ID, status)
	err = p.d.values.scan(prefix, "", func(name string, _ []byte) (bool, error) {
		rest := name[len(prefix):]
		micros, err := strconv.ParseInt(rest[:min(len(rest), timerDigits)], 16, 64)
		if err != nil || len(rest) <= timerDigits {
			return false, fmt.Errorf("%w: cannot decode the stored timer %q of an update campaign", partition.ErrCorrupt, name)
		}
		if deadline := time.UnixMicro(micros).UTC(); len(ids) == offerPage || !all && deadline.After(p.at) {
			next = deadline
			return false, nil
		}
		ids = append(ids, rest[timerDigits:])
		return true, nil
	})
	return ids, next, err
}

// closeOffer ends the open offer of a device that timers has returned.
func (p *partChange) closeOffer(id string) error {
	row, err := p.d.campaignRow(p.def.ID, id)
	if err != nil {
		return err
	}
	switch {
	case row == nil:
		return fmt.Errorf("%w: campaign %s has a timer but no stored update status for device %s", partition.ErrCorrupt, p.def.ID, id)
	case row.Confirming:
		return p.endUnconfirmed(*row)
	case row.Status == campaign.RowInstalling:
		return p.end(*row, campaign.RowFailed, "still installing after the install time of "+p.def.InstallTime.String())
	case p.part.Status == campaign.Cancelled:
		err = p.end(*row, campaign.RowCancelled, "")
	case !row.Deadline(p.def).After(p.at):
		err = p.end(*row, campaign.RowUnreached, "not begun within the offer time of "+p.def.OfferTime.String())
	default: // halted
		waits := *row
		waits.Status, waits.Offered = campaign.RowWaiting, time.Time{}
		p.part.Cursor = min(p.part.Cursor, id[:len(id)-1]) // a prefix sorts before the ID
		err = p.keepRow(*row, waits)
	}
	if err != nil {
		return err
	}
	return p.d.withdraw(p.r, id)
}

// end gives a row a final status.
func (p *partChange) end(row campaign.Row, status campaign.RowStatus, reason string) error {
	ended := row
	ended.End(status, reason, p.at)
	return p.keepRow(row, ended)
}

// keepRow stores a row that has a new status, moves its timer, and counts it.
func (p *partChange) keepRow(before, row campaign.Row) error {
	if before.Status.Open() {
		p.d.values.put(timerName(p.def, &before), nil)
	}
	if row.Status.Open() {
		p.d.values.put(timerName(p.def, &row), []byte{1})
	}
	p.part.Move(p.def, &row, before.Status)
	p.d.unsaved++
	name := campaignRowName(p.def.ID, row.Device)
	row.Device, row.Stage = "", 0
	return p.d.keep(name, &row)
}

// forget deletes a page of rows, and the part when no row is left.
func (p *partChange) forget() error {
	if p.def == nil {
		p.d.reply(p.r, partition.Reply{})
		return nil
	}
	var rows []campaign.Row
	next, err := p.d.CampaignRows(p.def.ID, "", closePage, func(row *campaign.Row) bool {
		rows = append(rows, *row)
		return true
	})
	if err != nil {
		return err
	}
	for i := range rows {
		if err := p.forgetRow(&rows[i]); err != nil {
			return err
		}
	}
	if next != "" {
		p.d.reply(p.r, partition.Reply{CampaignPart: &p.part})
		return nil
	}
	p.d.values.put(nameCampaignPart+p.def.ID, nil)
	p.d.values.put(nameCampaignDef+p.def.ID, nil)
	delete(p.d.campaigns, p.def.ID)
	p.d.reply(p.r, partition.Reply{})
	return nil
}

func (p *partChange) forgetRow(row *campaign.Row) error {
	p.d.unsaved++
	p.d.values.put(campaignRowName(p.def.ID, row.Device), nil)
	if row.Status.Open() {
		p.d.values.put(timerName(p.def, row), nil)
	}
	var latest latestOffer
	if _, err := p.d.load(nameOffer+row.Device, &latest); err != nil || latest.Campaign != p.def.ID {
		return err
	}
	return p.d.keep(nameOffer+row.Device, &latestOffer{ID: latest.ID}) // the next offer needs a higher ID
}

func campaignRowName(id, deviceID string) string { return nameCampaignRow + id + "/" + deviceID }

// timerDigits is the length of the deadline in a timer's name.
const timerDigits = 16

func timerPrefix(id string, status campaign.RowStatus) string {
	return nameCampaignTimer + id + "/" + string(status[:1])
}

// timerName returns the name of an open row's timer: the campaign's ID, a slash, the first letter
// of the status, the deadline as Unix microseconds in hexadecimal, and the device ID.
func timerName(c *campaign.Campaign, row *campaign.Row) string {
	deadline := row.Deadline(c).Add(time.Microsecond - 1).UnixMicro()
	return fmt.Sprintf("%s%0*x%s", timerPrefix(c.ID, row.Status), timerDigits, deadline, row.Device)
}
