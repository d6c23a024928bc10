//go:build lives

package lives

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// eventsTopic is the built-in endpoint, to which the hub routes each message.
const eventsTopic = "gemello.events"

// checkEvents checks that a consumer of the built-in endpoint gets each recent message as often as it was delivered.
func (l *life) checkEvents() {
	since := time.Now().Add(time.Hour - l.Retention)
	for _, kind := range []model.Kind{model.Restored, model.InputLost} {
		if loss, ok := l.model.Last(kind); ok && loss.At.After(since) {
			since = loss.At
		}
	}

	got := map[string]int{}
	for _, r := range l.consume(eventsTopic) {
		var message struct{ ID string }
		if json.Unmarshal(r.Value, &message) == nil {
			got[message.ID]++
		}
	}

	// An earlier delivery of the same message may or may not be in the topic.
	recent, earlier := map[string]int{}, map[string]int{}
	for _, r := range l.model.Readings {
		switch {
		case r.Import != "", r.AfterBackup:
		case r.Delivered.After(since):
			recent[r.ID]++
		default:
			earlier[r.ID]++
		}
	}

	for _, r := range l.model.Readings {
		if n := got[r.ID]; n < recent[r.ID] || n > recent[r.ID]+earlier[r.ID] {
			l.find(finding{Rule: whole, Table: eventsTopic, Text: fmt.Sprintf("%s has %d copies of the message %s instead of %d", eventsTopic, n, r.ID, recent[r.ID])})
		}
	}
}
