package sql

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// A Doubt reports the values of one expression that are a problem only if the expression also meets
// another type, such as text in MAX beside numbers.
//
// The two types often come from different devices, and so from different partitions. A Doubt sees
// only one partition and cannot decide alone. It reports tentative events and a confirmation, which
// meet where the counts of all partitions are merged.
type Doubt struct {
	Kind remark.Kind
	Text string

	confirmed bool
	batches   bool  // see suspectBatch
	suspects  int64 // in the current minute
}

// A correct expression such as ms / 1000 has a suspect in almost every record, and reporting each one
// slows a pipeline by a third. So while a Doubt has no confirmation, a pipeline reports only the first
// suspects of each minute singly, and the rest in batches. The remark then says that its count is rough.
// The size of a batch is a prime, so that devices that send in turn are all named.
const singleSuspects, suspectBatch = 5000, 61

// Confirm reports, once, that the expression has met the other type.
func (d *Doubt) Confirm(to remark.Reporter) {
	if !d.confirmed && to != nil {
		d.confirmed = true
		to(remark.Event{Kind: d.Kind, Text: d.Text, Confirms: true})
	}
}

// Suspect reports a value that counts if the doubt is confirmed. For group, see [remark.Event.Group].
func (d *Doubt) Suspect(to remark.Reporter, v *windows.Value, group []byte) {
	d.suspects++
	count, rough := int64(1), d.batches && !d.confirmed && d.suspects > singleSuspects
	if rough {
		if (d.suspects-singleSuspects)%suspectBatch != 1 {
			return
		}
		count = suspectBatch
	}
	to.Report(remark.Event{Kind: d.Kind, Text: d.Text, Value: *v, Group: group, Count: count, Rough: rough, Tentative: !d.confirmed})
}

// Extreme takes an argument of MIN or MAX. A number confirms the doubt, and other text is a suspect.
func (d *Doubt) Extreme(to remark.Reporter, v *windows.Value, group []byte) {
	switch v.Kind() {
	case windows.Bigint, windows.Float:
		d.Confirm(to)
	case windows.String:
		if _, ok := windows.ParseNumber(v.Str()); ok {
			d.Confirm(to)
		} else {
			d.Suspect(to, v, group)
		}
	}
}
