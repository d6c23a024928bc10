//go:build lives

package lives

import "github.com/gemello/gemello/test/lives/model"

// firmware updates all devices, which then send their energy under another name.
type firmware struct{}

func (firmware) pick(d *dice) []action {
	actions := append([]action{firmware{}}, d.sometimes(2, send{})...)
	if !d.isFaultless() && !d.chance(4) {
		actions = append(actions, applyType{Member: oneOf(d, model.NewMember, model.EitherMember)})
		actions = append(actions, d.sometimes(2, reread{})...)
	}
	return actions
}

func (firmware) do(l *life) {
	// A faultless owner first teaches the driver both names.
	if l.isFaultless() {
		applyType{Member: model.EitherMember}.do(l)
		if l.model.Type.Member != model.EitherMember {
			return
		}
	}

	l.note("new firmware sends %s in place of %s", model.NewMember, model.OldMember)
	l.fleet.member = model.NewMember
}
