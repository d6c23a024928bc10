//go:build lives

package lives

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// voidReadings voids some readings of a device that follow each other, or their energy.
type voidReadings struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Back   int    // how many newer readings stay
	Count  int    // at least 1
	Field  bool
}

func (voidReadings) pick(d *dice) []action {
	a := voidReadings{Device: d.meter(), Back: oneOf(d, 0, 0, 1, 2, 5), Count: oneOf(d, 0, 0, 2, 5), Field: d.chance(3)}
	return append(append(d.sometimes(3, send{}), a), d.afterCorrection()...)
}

// afterCorrection returns what most easily loses a correction.
func (d *dice) afterCorrection() []action {
	return d.sometimes(2, oneOf[action](d, applyType{}, renameField{}, undoCorrection{}, repeat{}, kill{}))
}

func (a voidReadings) do(l *life) {
	first, last, chosen := l.chooseReadings(a.Device, a.Back, max(a.Count, 1), a.Field)
	if len(chosen) == 0 {
		return
	}

	made := model.Correction{}
	c := gemello("history", "void", a.Device, "--from", timeFlag(first), "--to", timeFlag(last.Add(time.Millisecond)))
	if a.Field {
		made.Field = l.model.Readings[chosen[0]].Stored.Field
		c = c.with("--field", made.Field)
	}
	l.correct(c, chosen, made)
}

// correctReading gives a reading another energy.
type correctReading struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Back   int    // how many newer readings stay
	Energy int    `required:"true"`
}

func (correctReading) pick(d *dice) []action {
	a := correctReading{Device: d.meter(), Back: oneOf(d, 0, 0, 1, 2, 5), Energy: 9000 + d.IntN(1000)}
	return append(append(d.sometimes(3, send{}), a), d.afterCorrection()...)
}

func (a correctReading) do(l *life) {
	at, _, chosen := l.chooseReadings(a.Device, a.Back, 1, true)
	if len(chosen) == 0 {
		return
	}

	made := model.Correction{Field: l.model.Readings[chosen[0]].Stored.Field, Value: model.Of(a.Energy)}
	l.correct(gemello("history", "correct", a.Device, "--at", timeFlag(at), fmt.Sprint(made.Field, "=", a.Energy)), chosen, made)
}

// chooseReadings returns the times of some readings of a device, and all readings between those times. It returns none
// if the model could not tell the outcome. With oneField, all of those readings must have a value in the same field.
func (l *life) chooseReadings(device string, back, count int, oneField bool) (first, last time.Time, chosen []int) {
	if !l.mayEdit() {
		return first, last, nil
	}
	l.endTrouble()
	l.confirmReadings()

	// Without a driver, a reading has the time of its arrival, which the model knows only roughly.
	var times []time.Time
	isInexact := func(r model.Reading) bool { return r.Raw && !r.Typed && r.Import == "" }
	for _, r := range l.model.Readings {
		if r.Device == device && r.IsVisible() && !isInexact(r) {
			times = append(times, r.Stored.Time)
		}
	}
	if len(times) == 0 {
		return first, last, nil
	}

	slices.SortFunc(times, time.Time.Compare)
	newest := max(len(times)-1-back, 0)
	first, last = times[max(newest-count+1, 0)], times[newest]
	chosen = l.model.Chosen(device, first, last)

	for _, i := range l.model.Chosen(device, first.Add(-time.Second), last.Add(time.Second)) {
		r := l.model.Readings[i]
		hasField := r.Stored.Energy.Valid && r.Stored.Field == l.model.Readings[chosen[0]].Stored.Field && !r.IsVoided()

		lacksField := oneField && !hasField
		if isInexact(r) || l.mayHaveExpired(r) || lacksField {
			return first, last, nil
		}
	}
	return first, last, chosen
}

func (l *life) correct(c command, chosen []int, made model.Correction) {
	changes := func(i int) bool {
		r := l.model.Readings[i]
		return made.Field == "" || r.Edit(r.Stored).Energy != made.Value
	}
	if !slices.ContainsFunc(chosen, changes) {
		return
	}

	var answer struct{ Correction struct{ ID string } }
	l.check(json.Unmarshal(l.run(c.with("--json")), &answer))

	made.ID, made.Made = answer.Correction.ID, time.Now()
	l.model.Correct(chosen, made)
}

// undoCorrection takes the newest or the oldest correction back.
type undoCorrection struct{ Oldest bool }

func (undoCorrection) pick(d *dice) []action {
	return append(d.sometimes(2, wait{}), undoCorrection{Oldest: d.chance(3)})
}

func (a undoCorrection) do(l *life) {
	var all []model.Correction
	unsure := map[string]bool{}

	for _, r := range l.model.Readings {
		// No query has shown whether a loss has taken a voided reading.
		mayBeLost := slices.ContainsFunc(l.model.Events, func(e model.Event) bool { return e.Gap.Has(r.Delivered) && e.Kind != model.Recreated })

		for _, c := range r.Corrections {
			all = append(all, c)
			mayBeGone := !r.Exists() || l.mayHaveExpired(r) || mayBeLost
			unsure[c.ID] = unsure[c.ID] || mayBeGone
		}
	}

	all = slices.DeleteFunc(all, func(c model.Correction) bool { return unsure[c.ID] })
	if len(all) == 0 || !l.mayEdit() {
		return
	}

	slices.SortStableFunc(all, func(a, b model.Correction) int { return a.Made.Compare(b.Made) })
	id := all[len(all)-1].ID
	if a.Oldest {
		id = all[0].ID
	}

	l.endTrouble()
	l.confirmReadings()
	l.run(gemello("history", "corrections", "undo", id))
	l.model.UndoCorrection(id, time.Now())
}
