package model

import (
	"slices"
	"strconv"
	"time"
)

// The members in which a firmware can send the energy. A driver reads one of them, or either.
const (
	OldMember    = "wh"
	NewMember    = "wh_total"
	EitherMember = "either"
)

// Type is the device type of all meters. Its driver multiplies a member by Gain.
type Type struct {
	Field  string
	Member string
	Gain   int
}

// Number is a whole number, or NULL if it is the zero value.
type Number struct {
	N     int
	Valid bool
}

// Of returns a number that is not NULL.
func Of(n int) Number { return Number{n, true} }

// Plus adds as SUM does, which skips NULL.
func (n Number) Plus(o Number) Number { return Number{n.N + o.N, n.Valid || o.Valid} }

// Times multiplies the number, and keeps NULL.
func (n Number) Times(factor int) Number { return Number{n.N * factor, n.Valid} }

func (n Number) String() string {
	if !n.Valid {
		return "NULL"
	}
	return strconv.Itoa(n.N)
}

// Value is what a type makes of a message.
type Value struct {
	Time   time.Time // the column $time
	Field  string
	Energy Number
}

// Get returns what a query finds in a field.
func (v Value) Get(field string) Number {
	if field != v.Field {
		return Number{}
	}
	return v.Energy
}

// Equal reports whether no query can tell two values apart.
func (v Value) Equal(o Value) bool {
	return v.Time.Equal(o.Time) && v.Energy == o.Get(v.Field) && o.Energy == v.Get(o.Field)
}

// Message is what a meter has measured.
type Message struct {
	ID          string // a repeated message has the same ID
	Device      string
	Measured    time.Time
	Member      string
	Energy      int
	Counter     int
	Temperature int
}

// Reading is one delivery of a message.
type Reading struct {
	Message
	Sent      time.Time // the message has arrived between this time and Delivered
	Delivered time.Time // when the hub acknowledged the message or the import
	Import    string    // the ID of the import, or empty if the device has sent the message
	Raw       bool      // whether drivers read the message; only an import can bypass them
	Unsure    bool      // the hub has not acknowledged the message, and may not have it

	// Deliver sets these fields from the definitions of that moment.
	DeviceCreated time.Time
	Site          string // of the twin that the reading sees
	Limit         int    // of the alarm rule
	Stored        Value  // what the hub has for the reading until a reread

	Typed       bool         // a driver has read the message
	Corrections []Correction // oldest first

	// KeepsSite says that only Site tells where the reading has counted. An erasure has deleted the device's earlier
	// sites, or a restore has gone back to a time before the device.
	KeepsSite bool

	Erased  bool
	Lost    bool // in a restore, or in an outage that outlasts the log
	Expired bool // the hub has said so

	// AfterBackup is set if a restore has gone back to a time before the reading. Such a reading is also lost, unless
	// the hub has continued its history.
	AfterBackup bool
}

const (
	// Delay is how long a window waits for readings.
	Delay = 10 * time.Second

	// punctualWithin is how soon a reading must arrive to be punctual for certain.
	punctualWithin = Delay / 2
)

// IsLate reports whether the pipelines may have missed the reading.
func (r Reading) IsLate() bool {
	return r.Import != "" || r.Unsure || r.Delivered.Sub(r.Measured) > punctualWithin
}

// twinTime returns the moment whose twin the reading sees: its arrival, unless it is imported or later than the delay.
func (r Reading) twinTime() time.Time {
	if r.Import != "" || r.Delivered.Sub(r.Measured) > Delay {
		return r.Measured
	}
	return r.Delivered
}

// MayHaveArrivedAt reports whether the hub can have given the reading that time of arrival, which has whole milliseconds.
func (r Reading) MayHaveArrivedAt(t time.Time) bool {
	return !t.Before(r.Sent.Truncate(time.Millisecond)) && !t.After(r.Delivered)
}

// Exists reports whether the hub should still have the reading.
func (r Reading) Exists() bool { return !r.Erased && !r.Lost && !r.Expired }

// IsVisible reports whether queries should show the reading.
func (r Reading) IsVisible() bool { return r.Exists() && !r.IsVoided() }

// Deliver adds a reading of a device that exists.
func (h *Hub) Deliver(r Reading) {
	device := h.Devices[r.Device]
	r.DeviceCreated = device.Created
	r.Site = moveAt(device.Versions, r.twinTime()).Site
	if h.Rule != nil {
		r.Limit = h.Rule.Limit
	}

	switch {
	case !r.Raw:
		r.Stored = Value{r.Measured, h.Type.Field, Of(r.Energy)}
	case h.Type != nil:
		r.Stored, r.Typed = h.Type.read(r.Message), true
	case r.Import != "":
		r.Stored = Value{Time: r.Measured}
	default: // only a driver knows where a message has its time
		r.Stored = Value{Time: r.Delivered}
	}
	h.Readings = append(h.Readings, r)

	if r.IsLate() {
		h.add(Event{Kind: InputChanged, At: r.Delivered, Span: Instant(r.Stored.Time), Device: r.Device, Batch: r.Import != ""})
	}
	if r.IsLate() && r.Import == "" {
		around := Span{r.Delivered.Add(-time.Minute), r.Delivered.Add(time.Minute)}
		h.add(Event{Kind: LateArrived, At: r.Delivered, Span: around, Device: r.Device})
	}
}

func (t *Type) read(m Message) Value {
	v := Value{Time: m.Measured, Field: t.Field}
	if t.Member == m.Member || t.Member == EitherMember {
		v.Energy = Of(m.Energy * t.Gain)
	}
	return v
}

// Due returns what the present type makes of a reading. Deleting the type changes no reading, and a deleted
// device gets no type that it has not had.
func (h *Hub) Due(r Reading) Value {
	staysUntyped := !r.Typed && h.IsOrphan(r)
	if h.Type == nil || !r.Raw || staysUntyped {
		return r.Stored
	}
	return h.Type.read(r.Message)
}

// AwaitsReread reports whether the hub has another value for the reading than the present type gives.
func (h *Hub) AwaitsReread(r Reading) bool { return !h.Due(r).Equal(r.Stored) }

// IsOrphan reports whether the reading's device has been deleted.
func (h *Hub) IsOrphan(r Reading) bool { return !h.Devices[r.Device].Created.Equal(r.DeviceCreated) }

// ExpiresAt returns the earliest time at which the history may drop the reading.
func (h *Hub) ExpiresAt(r Reading) time.Time { return r.Delivered.Add(h.Keep - time.Minute) }

// SetType creates or changes the type. Nil deletes it.
func (h *Hub) SetType(t *Type, now time.Time) {
	h.Type = t
	h.add(Event{Kind: TypeEdited, At: now, Span: Span{To: now}})
}

// Reread gives the readings that a reread reaches their due values.
func (h *Hub) Reread(now time.Time) {
	for i, r := range h.Readings {
		isReached := r.Exists() && now.Before(h.ExpiresAt(r))
		if !isReached || !h.AwaitsReread(r) {
			continue
		}

		h.Readings[i].Stored, h.Readings[i].Typed = h.Due(r), true
		for _, t := range []time.Time{r.Stored.Time, h.Due(r).Time} {
			h.add(Event{Kind: InputChanged, At: now, Span: Instant(t), Device: r.Device, Batch: true})
		}
	}
	h.add(Event{Kind: Reread, At: now, Span: Span{To: now}})
}

// Undo removes the readings of an import.
func (h *Hub) Undo(id string, now time.Time) {
	for _, r := range h.Readings {
		if r.Import == id {
			h.add(Event{Kind: InputChanged, At: now, Span: Instant(r.Measured), Device: r.Device, Batch: true})
		}
	}
	h.Readings = slices.DeleteFunc(h.Readings, func(r Reading) bool { return r.Import == id })
}

// Erase deletes the history of a device, and notes the rows that may stay as they are.
func (h *Hub) Erase(device string, now time.Time) {
	rows := map[string]map[Key]Totals{}
	for name := range h.Pipelines {
		rows[name] = h.Rows(name)
	}
	h.add(Event{Kind: Erased, At: now, Span: Span{To: now}, Device: device, Rows: rows})

	for i, r := range h.Readings {
		if r.Device == device {
			h.Readings[i].Site = h.siteOf(h.Tables[Sites].Last, r)
			h.Readings[i].Erased, h.Readings[i].KeepsSite = true, true
		}
	}
	h.forgetSites(device, now)
}

// Confirm settles the unacknowledged deliveries, given how many copies of each message the hub has.
func (h *Hub) Confirm(copies map[string]int) {
	surplus := map[string]int{}
	for id, n := range copies {
		surplus[id] = n
	}
	for _, r := range h.Readings {
		if r.IsVisible() && !r.Unsure {
			surplus[r.ID]--
		}
	}

	var kept []Reading
	for _, r := range h.Readings {
		if r.Unsure && surplus[r.ID] <= 0 {
			continue
		}
		if r.Unsure {
			surplus[r.ID]--
			r.Unsure = false
		}
		kept = append(kept, r)
	}
	h.Readings = kept
}

// LoseInput notes that retention may have deleted the records of a gap before the hub could read them.
func (h *Hub) LoseInput(gap Span, now time.Time) {
	h.add(Event{Kind: InputLost, At: now, Span: Span{To: now}, Gap: gap})
}

// Restored returns the model after the restore of backup, which is a clone of h from the time made. The hub may
// lack what arrived during gap, which ends now.
//
// The restore undoes what the owner has done since the backup. But the devices have still measured
// their readings, so the rows of that time should have them, or warn.
func (h *Hub) Restored(backup *Hub, made time.Time, gap Span) *Hub {
	restored := backup.Clone()
	for _, r := range h.Readings {
		if r.Delivered.After(made) && r.Import == "" {
			restored.addLost(r)
		}
	}

	restored.add(Event{Kind: Restored, At: gap.To, Span: Span{To: gap.To}, Gap: gap})
	return restored
}

// addLost gives a restored model a reading from after its backup.
func (h *Hub) addLost(r Reading) {
	r.Lost, r.AfterBackup = true, true
	r.KeepsSite = r.KeepsSite || h.IsOrphan(r)
	h.Readings = append(h.Readings, r)
}

// Resumed returns the model after the restore of an exact backup, which is a clone of h from the beginning of the gap.
//
// The windows that were open during the gap should have the lost readings, or warn. The earlier windows are exactly as
// the backup has them, because a late reading of the gap is lost together with every trace of it.
func (h *Hub) Resumed(backup *Hub, gap Span) *Hub {
	resumed := backup.Clone()
	open := Span{From: gap.From.Add(-Delay), To: gap.To}

	for _, r := range h.Readings {
		wasBackedUp := slices.ContainsFunc(backup.Readings, func(b Reading) bool { return b.ID == r.ID && b.Delivered.Equal(r.Delivered) })
		wasSentInGap := r.Import == "" && r.Delivered.After(gap.From)
		if !wasBackedUp && wasSentInGap && open.Has(r.Measured) {
			resumed.addLost(r)
		}
	}

	resumed.add(Event{Kind: Resumed, At: gap.To, Span: open, Gap: gap})
	return resumed
}
