//go:build lives

package lives

import (
	"fmt"

	"github.com/gemello/gemello/test/lives/model"
)

// The rules that a finding can break.
const (
	whole   = "Whole"   // no acknowledged message is lost or doubled
	honest  = "Honest"  // each row is right, or its query warns about it
	curable = "Curable" // the advised commands make a row right, and end its warning
	quiet   = "Quiet"   // a faultless life ends without a warning
	runs    = "Runs"    // the nodes start and answer, and commands are accepted
)

// finding is a broken rule.
type finding struct {
	Rule  string
	Table string // or another subject, such as devices
	Place string // for Quiet: where the owner sees the warning
	Text  string
	Known string // the name of the known fault whose condition holds

	// These are set if the finding is about one row of a result table.
	row       *model.Past
	got, want []model.Totals // empty if there is no such row
	follows   bool           // see [model.Past.MayFollow]

	device  string         // set if the finding is about one device's alarm
	reading *model.Reading // set if the finding is about one reading
}

func (f *finding) String() string {
	text := fmt.Sprintf("%s is broken: %s", f.Rule, f.Text)
	if f.Known != "" {
		text += " (the known fault " + f.Known + ")"
	}
	return text
}

// isLike reports whether two findings may have the same cause. Shrinking must not wander to another fault.
func (f *finding) isLike(o *finding) bool {
	return o != nil && [...]string{f.Rule, f.Table, f.Place, f.Known} == [...]string{o.Rule, o.Table, o.Place, o.Known}
}
