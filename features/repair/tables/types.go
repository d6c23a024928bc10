package tables

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// oldestDays is the part of the history in which a stale reading suggests that the expired readings were stale too.
const oldestDays = 2 * windows.Day

// SeenType is a device type as a table has last seen it.
type SeenType struct {
	Drivers []uint32 `json:"drivers,omitempty"` // see pastsql.TypeUse
	// Stale is a hash of the windows that awaited a reread, or 0 if there were none.
	Stale uint32 `json:"stale,omitempty"`
	// Deleted is when the table first missed the type, or 0 if the type exists.
	Deleted windows.Tick `json:"deleted,omitempty"`
}

// HasSeen reports whether [Table.SeeTypes] would change nothing.
func (t *Table) HasSeen(uses []pastsql.TypeUse) bool {
	isSame := func(a, b SeenType) bool {
		return a.Stale == b.Stale && a.Deleted == b.Deleted && slices.Equal(a.Drivers, b.Drivers)
	}
	return maps.EqualFunc(t.Types, t.seen(uses, windows.MaxTick), isSame) && len(t.unawaited(uses)) == 0
}

// seen returns the next value of Table.Types. A deleted type changes no reading, so it keeps its drivers for a
// successor of the same name.
func (t *Table) seen(uses []pastsql.TypeUse, now windows.Tick) map[string]SeenType {
	const maxDeleted = 256

	all := map[string]SeenType{}
	if len(t.Types) < len(uses)+maxDeleted {
		for name, old := range t.Types {
			all[name] = SeenType{Drivers: old.Drivers, Deleted: cmp.Or(old.Deleted, now)}
		}
	}

	for _, use := range uses {
		seen := SeenType{Drivers: use.Drivers}
		if !use.Arrived.IsEmpty() {
			// A repair can move the beginning of the table back among the stale readings.
			begin := t.awaiting(use).Span().After
			seen.Stale = crc32.ChecksumIEEE(fmt.Append(nil, use.Arrived, use.Measured, use.Devices, begin)) | 1
		}
		all[use.Name] = seen
	}
	return all
}

// unawaited returns the entries that wait for the reread of a type which has no stale readings.
func (t *Table) unawaited(uses []pastsql.TypeUse) doubts.Set {
	return t.Entries.Where(func(e doubts.Entry) bool {
		isStale := func(use pastsql.TypeUse) bool { return use.Name == e.Cause.Subject && !use.Arrived.IsEmpty() }
		return e.AwaitsReread() && !slices.ContainsFunc(uses, isStale)
	})
}

// SeeTypes makes the windows outdated whose readings await a reread, or have expired since their driver changed. It
// returns the windows whose reread has ended, which are pending instead. Readings from before oldest have expired.
func (t *Table) SeeTypes(uses []pastsql.TypeUse, oldest, now windows.Tick) (pending doubts.Set) {
	next := t.seen(uses, now)
	for _, use := range uses {
		before, wasSeen := t.Types[use.Name]

		// No driver has read the messages since the deletion, and some of those have expired.
		hasMissed := before.Deleted != 0 && before.Deleted < oldest
		isSame := before.Stale == next[use.Name].Stale && slices.Equal(before.Drivers, use.Drivers)
		if t.Output == nil || (isSame && !hasMissed) {
			continue
		}

		// A further driver, such as that for a new firmware, leaves the earlier readings as they are.
		isGone := func(driver uint32) bool { return !slices.Contains(use.Drivers, driver) }
		gainsField := wasSeen && before.Drivers == nil && use.Drivers != nil
		hasChanged := gainsField || hasMissed || slices.ContainsFunc(before.Drivers, isGone)

		t.seeExpired(use, hasChanged, oldest, now)
		if !use.Arrived.IsEmpty() {
			pending = append(pending, t.seeStale(use, hasChanged, now)...)
		}
	}
	t.Types = next

	ended := t.unawaited(uses)
	stillAccepted := ended.Where(doubts.Entry.IsAccepted).Changed(func(e *doubts.Entry) { e.Cause.Code = reasons.DriverChanged })
	t.set(slices.Concat(t.without(ended), stillAccepted))

	t.fresh = t.fresh.Where(func(e doubts.Entry) bool { return !e.AwaitsReread() }) // Settle keeps those anyway
	return append(pending, ended.Where(doubts.Entry.IsOpen)...)
}

// seeExpired makes the windows outdated that a changed driver may concern, but no reread can reach.
func (t *Table) seeExpired(use pastsql.TypeUse, hasChanged bool, oldest, now windows.Tick) {
	expired := t.Past(t.Affected(windows.UpTo(oldest)))
	isNewlyStale := t.Types[use.Name].Stale == 0 && !use.Arrived.IsEmpty()

	switch {
	case hasChanged:
	case isNewlyStale && use.Arrived.First() <= oldest+oldestDays:
		expired = forDevices(expired, use.Devices)
	default:
		return
	}

	// The history counts from a reading's arrival, so only a repair can tell whether old readings have really expired.
	t.Add(expired, reasons.Reason{Code: reasons.DriverChanged, Subject: use.Name}, now)
}

// awaiting returns the windows that can have counted the stale readings of a type, whatever their devices.
func (t *Table) awaiting(use pastsql.TypeUse) doubts.Set {
	return t.Claimed(t.Affected(t.Output.InputOf(use.Arrived, use.Measured)))
}

// seeStale replaces the windows that await the reread of a type, and returns those that no longer do.
func (t *Table) seeStale(use pastsql.TypeUse, hasChanged bool, now windows.Tick) doubts.Set {
	cause := reasons.Reason{Code: reasons.NeedsReread, Subject: use.Name}
	awaiting := forDevices(t.awaiting(use), use.Devices)
	isAccepted := func(e doubts.Entry) bool { return e.Accepted && e.Cause == cause }

	// The owner has accepted those readings, but only under the drivers of that time. The survey of new drivers ends
	// after they have changed, so the entries must remember that.
	if hasChanged {
		t.Entries = t.Entries.Changed(func(e *doubts.Entry) {
			if isAccepted(*e) {
				e.Cause.Code = reasons.DriverChanged
			}
		})
	}
	awaiting = awaiting.Without(t.Entries.Where(isAccepted)).OnGrid(t.Grid())

	isFormer := func(e doubts.Entry) bool { return e.IsOpen() && e.Cause == cause }
	former := t.Entries.Where(isFormer)
	t.Entries = t.Entries.Where(func(e doubts.Entry) bool { return !isFormer(e) })
	t.Add(awaiting, cause, now)
	return former
}

// forDevices repeats entries for each of some devices. Nil stands for all devices.
func forDevices(entries doubts.Set, devices []string) (all doubts.Set) {
	if devices == nil {
		return entries
	}

	for _, device := range devices {
		all = append(all, entries.Changed(func(e *doubts.Entry) { e.Device = device })...)
	}
	return all
}
