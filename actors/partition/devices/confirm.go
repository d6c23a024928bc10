package devices

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
)

// confirmUpdate lets a device succeed if it has reported success, and its twin now matches the
// campaign's confirmation condition.
//
// A mismatch does not fail the device before the install time has passed, because the order of
// events differs between clients. A hawkBit client sends its attributes after its success, and RAUC's
// updater even reports success before the reboot.
func (d *Core) confirmUpdate(r *partition.Record, deviceID string) error {
	latest, row, err := d.offerRow(deviceID)
	if err != nil || row == nil || !row.Confirming {
		return err
	}
	return d.changeRow(r, latest.Campaign, func(p *partChange) error {
		_, err := p.confirm(*row)
		return err
	})
}

// confirm ends a row as succeeded if the device's twin matches the confirmation condition, and
// reports whether it did.
func (p *partChange) confirm(row campaign.Row) (bool, error) {
	q, err := query.ParseCondition(p.def.Confirm)
	if err != nil {
		return false, fmt.Errorf("%w: cannot parse the stored condition that confirms a successful update in campaign %s: %w", partition.ErrCorrupt, p.def.ID, err)
	}
	doc, err := p.d.Get(device.Ref{Device: row.Device})
	if err != nil || doc == nil || !q.Match(p.d.twinRow(doc)) {
		return false, err
	}
	return true, p.end(row, campaign.RowSucceeded, "")
}

// endUnconfirmed gives a row its outcome when the install time has passed. The condition is checked
// once more, because it may name a field that changes without a twin update, such as lastActivityTime.
func (p *partChange) endUnconfirmed(row campaign.Row) error {
	if confirmed, err := p.confirm(row); err != nil || confirmed {
		return err
	}
	return p.end(row, campaign.RowFailed, "reported success, but the twin did not match the confirmation condition within the install time of "+p.def.InstallTime.String())
}

// mayAwaitConfirmation reports whether the latest answer in a device's twin is a success. Other twins
// need no search for a row, and a patch that reports a failure must not confirm anything.
func mayAwaitConfirmation(n *Device) bool {
	answer, _ := n.Twin.Reported.Members().Member(campaign.Property, false)
	status, _ := answer.Member("status", false)
	return n.Identity.ModuleID == "" && status.Text() == `"`+string(campaign.RowSucceeded)+`"`
}
