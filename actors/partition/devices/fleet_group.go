package devices

import (
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/group"
)

// This file keeps the jobs and campaigns of limited users inside their device groups. The core checks the
// group in the record that would change the device, so no change of a tag can come in between.

const reasonLeftGroup = "the device has left the device group of the user who started this work"

// inGroup reports whether a job or campaign with a group's condition may reach a device or module. The
// empty condition allows everything. A module belongs to the group of its device, unless it is a system
// module of a gateway.
func (d *Core) inGroup(condition, entity string) (bool, error) {
	return d.rowInGroup(condition, entity, time.Time{})
}

// rowInGroup is inGroup for a row that ended at a time, which is zero for an open row. A row that ended
// before its device was created is about an earlier device with that ID (see [group.Owns]).
func (d *Core) rowInGroup(condition, entity string, ended time.Time) (bool, error) {
	if condition == "" {
		return true, nil
	}
	ref := device.ParseRef(entity)
	if strings.HasPrefix(ref.Module, "$") {
		return false, nil
	}
	doc, err := d.Get(device.Ref{Device: ref.Device})
	return doc != nil && d.groupContains(condition, doc) && (ended.IsZero() || !ended.Before(doc.Identity.Created())), err
}

// groupContains reports whether a device matches a group's condition. An invalid condition matches nothing.
func (d *Core) groupContains(condition string, doc *Device) bool {
	g, known := d.groups[condition]
	if !known {
		if d.groups == nil || len(d.groups) >= maxJobCache {
			d.groups = map[string]*group.Group{}
		}
		g, _ = group.Parse(condition)
		d.groups[condition] = g
	}
	return g != nil && g.Contains(doc.Identity.DeviceID, &doc.Twin)
}

// cancelIfOutside cancels a row that has not begun if its device is outside the job's group, and reports
// whether it did.
func (d *Core) cancelIfOutside(r *partition.Record, j *device.Job, row *device.JobRow) (bool, error) {
	if row.Status != device.JobScheduled {
		return false, nil
	}
	if inside, err := d.inGroup(j.Group, entityOfRecord(r)); err != nil || inside {
		return false, err
	}
	row.End(device.JobCancelled, &device.JobRowFailure{Code: device.JobCodeLeftGroup, Description: reasonLeftGroup}, r.Arrival.Time())
	return true, nil
}

// VisibleTo reports whether a user who is limited to the devices of a condition may see the row.
func (j *JobDevice) VisibleTo(condition string) bool { return j.Job.Group == condition && !j.Outside }

// withdrawIfOutside takes back an offer that a device has not begun if the device's new tags are outside
// the campaign's group. n is the changed copy of the device, which the caller has not stored yet.
func (d *Core) withdrawIfOutside(r *partition.Record, n *Device) error {
	ref := n.Identity.Ref()
	if ref.Module != "" {
		return nil
	}
	if old, err := d.Get(ref); err != nil || old == nil || old.Twin.Tags.Version == n.Twin.Tags.Version {
		return err
	}
	latest, row, err := d.offerRow(ref.Device)
	if err != nil || row == nil || row.Status != campaign.RowOffered {
		return err
	}
	def, err := d.campaignDefinition(latest.Campaign)
	if err != nil || def == nil || def.Group == "" || d.groupContains(def.Group, n) {
		return err
	}
	if err := d.changeRow(r, def.ID, func(p *partChange) error { return p.end(*row, campaign.RowSkipped, reasonLeftGroup) }); err != nil {
		return err
	}
	_, err = d.removeOffer(r, n)
	return err
}

// CampaignRowsInGroup is like CampaignRows, but leaves out the rows whose devices are outside the
// campaign's group. It also returns the number of those rows.
func (d *Core) CampaignRowsInGroup(id, after string, limit int, visit func(*campaign.Row) bool) (next string, outside int64, err error) {
	def, err := d.campaignDefinition(id)
	if err != nil || def == nil {
		return "", 0, err
	}
	var unreadable error
	next, err = d.CampaignRows(id, after, limit, func(row *campaign.Row) bool {
		var inside bool
		if inside, unreadable = d.rowInGroup(def.Group, row.Device, row.Ended); !inside {
			outside++
			return unreadable == nil
		}
		return visit(row)
	})
	if err == nil {
		err = unreadable
	}
	return next, outside, err
}
