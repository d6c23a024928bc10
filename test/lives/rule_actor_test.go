//go:build lives

package lives

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/actorsim"
	"github.com/gemello/gemello/test/lives/model"
)

// checkActor compares the actor's rows with the model of gemello verify --actors. A device's state ends with the
// device, so only the devices that exist are checked.
func (l *life) checkActor() {
	if l.model.Actor.IsZero() || l.hasLostInputSince(l.model.Actor) {
		return
	}

	var rows []actorsim.Row
	for _, r := range l.consume(actorName) {
		var row actorsim.Row
		l.check(json.Unmarshal(r.Value, &row))
		rows = append(rows, row)
	}

	l.checkActorAdmitsLoss()

	for _, device := range l.deviceIDs() {
		since := l.sinceBoth(device, l.model.Actor)
		own := slices.DeleteFunc(slices.Clone(rows), func(r actorsim.Row) bool { return r.Owner != device || int64(r.Now) < since.UnixMilli() })

		// The state is from a backup, so the messages after that backup are what a restore has taken.
		messages := slices.DeleteFunc(l.messagesOf(device, since), func(r model.Reading) bool { return r.AfterBackup })

		if restored, ok := l.model.Last(model.Restored); ok && restored.At.After(since) {
			l.checkRestoredActor(device, messages, own, restored)
			continue
		}

		var inputs []string
		for _, m := range messages {
			inputs = append(inputs, m.ID)
		}
		for _, text := range actorsim.Check(actorName, device, inputs, own) {
			l.find(finding{Rule: whole, Table: actorName, Text: text})
		}
	}
}

// checkActorAdmitsLoss checks that the actor's table warns if, and only if, a restore has made the actor miss some time.
func (l *life) checkActorAdmitsLoss() {
	hasMissed := slices.ContainsFunc(l.model.Events, func(e model.Event) bool {
		return (e.Kind == model.Restored || e.Kind == model.Resumed) && e.At.After(l.model.Actor)
	})

	var answer struct{ Warnings []warning }
	l.query("SELECT COUNT(*) AS n FROM "+actorName, l.wholeLife(), &answer)
	warns := slices.ContainsFunc(answer.Warnings, func(w warning) bool { return w.Code == "restoredRows" })
	if warns != hasMissed {
		l.find(finding{Rule: honest, Table: actorName, Text: fmt.Sprintf("a restore has affected the actor: %v, but its query warns with %v", hasMissed, answer.Warnings)})
	}
}

// checkRestoredActor checks only the newest count, because a restore has taken the earlier rows.
func (l *life) checkRestoredActor(device string, messages []model.Reading, rows []actorsim.Row, restored model.Event) {
	if len(messages) == 0 || messages[len(messages)-1].Delivered.Before(restored.At) {
		return
	}

	count := 0
	for _, r := range rows {
		count = max(count, r.N)
	}

	if want := len(messages); count != want {
		l.find(finding{Rule: whole, Table: actorName, Text: fmt.Sprintf("the restored actor of %s has counted %d messages instead of %d", device, count, want)})
	}
}

// hasLostInputSince reports whether retention has taken messages from a reader. Nobody knows which it had read.
func (l *life) hasLostInputSince(created time.Time) bool {
	loss, ok := l.model.Last(model.InputLost)
	return ok && loss.At.After(created)
}

// sinceBoth returns since when both a device and a resource exist.
func (l *life) sinceBoth(device string, created time.Time) time.Time {
	if deviceCreated := l.model.Devices[device].Created; deviceCreated.After(created) {
		return deviceCreated
	}
	return created
}

// messagesOf returns what a device has sent since a time, including what the history no longer has.
func (l *life) messagesOf(device string, since time.Time) []model.Reading {
	return slices.DeleteFunc(slices.Clone(l.model.Readings), func(r model.Reading) bool {
		return r.Device != device || r.Import != "" || r.Delivered.Before(since)
	})
}
