//go:build lives

package lives

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

const typeName = "meter"

// applyType changes the type of the meters, or creates it again. What the step leaves out stays as it is.
type applyType struct {
	Field  string `oneof:"energy kwh"`
	Member string `oneof:"wh wh_total either"`
	Gain   int
}

func (applyType) pick(d *dice) []action {
	a := applyType{Gain: 2 + d.IntN(8)}
	if d.isFaultless() {
		return []action{a}
	}

	if d.chance(5) { // a rename that forgets the pipelines
		a = applyType{Field: d.field()}
	}
	actions := append([]action{a}, d.sometimes(3, send{})...)
	if !d.chance(3) {
		actions = append(actions, reread{})
	}
	return actions
}

func (a applyType) do(l *life) {
	if !l.mayEdit() {
		return
	}

	was := cmp.Or(l.model.Type, &model.Type{Field: "energy", Member: model.EitherMember, Gain: 1})
	l.applyType(model.Type{Field: cmp.Or(a.Field, was.Field), Member: cmp.Or(a.Member, was.Member), Gain: cmp.Or(a.Gain, was.Gain)})
	if l.isFaultless() {
		reread{}.do(l)
	}
}

func (d *dice) field() string { return oneOf(d, "energy", "kwh", "kwh") }

func (l *life) applyType(t model.Type) {
	member := t.Member
	if member == model.EitherMember {
		member = fmt.Sprintf("COALESCE(%s, %s)", model.NewMember, model.OldMember)
	}
	definition := object{
		"name": typeName, "devices": "tags.kind = 'meter'", "fields": object{t.Field: "integer"},
		"drivers": []object{{"time": "ts", "select": object{t.Field: fmt.Sprint(member, " * ", t.Gain)}}},
	}

	l.changeType(gemello("type", "apply", "-f", "-").reading(jsonOf(definition)), &t)
}

// changeType makes sure that the model knows which type has read each message.
func (l *life) changeType(c command, t *model.Type) {
	l.endTrouble()
	l.confirmReadings()
	l.run(c)
	l.model.SetType(t, time.Now())

	elapse(5 * time.Second) // the manual's time for a change of a type
}

// mayEdit reports whether the owner's temper allows a change of what the rows mean. A faultless owner
// makes none once a part of the past cannot be computed again.
func (l *life) mayEdit() bool {
	if l.model.HasUnlistedCorrections() { // the model cannot tell which of them an edit would end
		return false
	}
	return !l.isFaultless() || time.Since(l.born) < l.Keep-7*day
}
