package reread

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/internal/fanout"
)

// alignLatest corrects the latest values that match neither the old nor the new readings. That happens
// if the latest values come from a backup, and the history was reread after that backup.
func (a *attempt) alignLatest(ctx context.Context, ref device.Ref, c latest.Correction) error {
	held, err := a.Fleet.Latest(ctx, ref)
	if err != nil {
		return err
	}
	c.Wrong = new(latest.Merger).Contradicted(held.Values, c.Right)
	if c.Wrong == nil {
		return nil
	}
	doc, err := a.Fleet.Twin(ctx, ref)
	if err != nil {
		return err
	}
	if doc.Presence.LastActivity.UnixMilli() >= a.Left.To {
		return nil // a message after this piece may have revised a reading with the same time
	}
	if doc.Identity.Created().UnixMilli() > c.Oldest {
		return nil // the rows are from an earlier device
	}
	c.Generation = doc.Identity.GenerationID
	return a.Fleet.CorrectLatest(ctx, ref, &c)
}

// unreadLatest returns a note about the latest values that are older than all readings of the job, if there
// are any. A latest value outlives its message, and nothing can correct the value then.
func (a *attempt) unreadLatest(ctx context.Context, ids []string) ([]string, error) {
	if a.DryRun {
		return nil, nil
	}
	isOlder := func(f latest.Field) bool { return f.Time.UnixMilli() < a.Oldest }
	unread, err := fanout.Collect(ctx, int32(len(ids)), func(ctx context.Context, i int32) (string, error) {
		held, err := a.Fleet.Latest(ctx, device.Ref{Device: ids[i]})
		if slices.ContainsFunc(held.Values.Fields(), isOlder) {
			return ids[i], nil
		}
		return "", unlessMissing(err)
	})
	unread = slices.DeleteFunc(unread, func(id string) bool { return id == "" })
	if len(unread) == 0 {
		return nil, err
	}
	return []string{fmt.Sprintf("devices with latest values that were kept, because their messages are no longer stored or arrived before --from: %d, such as %s", len(unread), unread[0])}, nil
}

func unlessMissing(err error) error {
	if isMissing(err) {
		return nil
	}
	return err
}
