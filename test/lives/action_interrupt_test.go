//go:build lives

package lives

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// interrupt kills a node, or closes the connection, during a change of the past. Nobody repeats the request. The audit
// trail says whether the change has happened, and the hub must then have all of it or nothing.
type interrupt struct {
	// An import in parts has two requests.
	Change string        `required:"true" oneof:"erase import parts undo"`
	Device string        `oneof:"m1 m2 m3 s1 s2"`
	Age    time.Duration // of the oldest imported reading
	After  time.Duration // between the request and the kill; each step of a change takes at least one sync of the log
	Node   int           // gets the request
	Other  bool          // the next node of a cluster is killed instead
	Hangup bool          // the client goes away instead
}

func (interrupt) pick(d *dice) []action {
	a := interrupt{Change: oneOf(d, "erase", "import", "parts", "undo"), Device: d.meter(), Node: d.node(), Hangup: d.chance(5)}
	a.After, a.Other = d.between(0, oneOf(d, 25*time.Millisecond, 60*time.Millisecond)), d.Nodes > 1 && d.chance(2)

	switch a.Change {
	case "erase":
		if d.isFaultless() { // an erasure is a loss
			return nil
		}
		return append(d.sometimes(2, oneOf[action](d, correctReading{}, backdate{})), a)
	case "undo":
		a.Device = ""
		return append(importReadings{}.pick(d), a)
	}

	a.Age = d.age()
	return []action{a}
}

func (a interrupt) do(l *life) {
	switch a.Change {
	case "erase":
		a.erase(l)
	case "undo":
		a.undo(l)
	default:
		a.importReadings(l)
	}
}

func (a interrupt) erase(l *life) {
	if a.Device == "" {
		return
	}
	l.endTrouble()
	l.confirmReadings()

	began := time.Now()
	if done := a.play(l, "delete", a.running(l, gemello("history", "delete", a.Device))); done["delete"] > 0 {
		l.model.Erase(a.Device, began)
		l.checkErased(a.Device)
	}
	l.checkReadings()
}

func (a interrupt) undo(l *life) {
	id := l.undoableImport()
	if id == "" {
		return
	}
	l.endTrouble()
	l.confirmReadings()

	began := time.Now()
	if done := a.play(l, "delete", a.running(l, gemello("history", "imports", "undo", id))); done["delete"] > 0 {
		l.model.Undo(id, began)
	}
	l.checkReadings()
}

func (a interrupt) importReadings(l *life) {
	messages := l.measurePast(a.Device, 3, a.Age)
	if len(messages) == 0 || l.model.Type == nil || !l.mayEdit() {
		return
	}
	l.endTrouble()
	l.confirmReadings()

	parts := [][]model.Message{messages}
	if a.Change == "parts" {
		parts = [][]model.Message{messages[:1], messages[1:]}
	}

	began, id := time.Now(), fmt.Sprint("i", time.Now().UnixMilli())
	done := a.play(l, "import", a.importing(l, id, parts))
	for _, m := range slices.Concat(parts[:min(done["import"], len(parts))]...) {
		l.model.Deliver(model.Reading{Message: m, Delivered: began, Import: id})
	}

	isPartial := done["import"] > 0 && done["import"] < len(parts)
	if isPartial != (done["delete"] > 0) {
		l.find(finding{Rule: whole, Text: fmt.Sprintf("the hub has imported %d of %d parts, and undone the import %d times", done["import"], len(parts), done["delete"])})
	}
	if isPartial {
		l.model.Undo(id, time.Now())
	}
	l.checkReadings()
}

// attempt asks a node for a change, and reports whether the node has confirmed it.
type attempt func(context.Context, *node) bool

func (interrupt) running(l *life, c command) attempt {
	l.note("%s", c)
	return func(ctx context.Context, n *node) bool {
		_, failure := l.runUntil(ctx, c.with("--data", n.dir))
		return failure == nil
	}
}

// importing sends the requests that gemello history import makes of a large file.
func (a interrupt) importing(l *life, id string, parts [][]model.Message) attempt {
	var bodies []string
	for i, messages := range parts {
		var readings []object
		for _, m := range messages {
			readings = append(readings, object{"deviceId": a.Device, "time": m.Measured, "body": l.valuesOf(m)})
		}

		bodies = append(bodies, jsonOf(object{"id": id, "more": i < len(parts)-1, "continues": i > 0, "readings": readings}))
		l.note("POST /history/import %s", bodies[i])
	}

	return func(ctx context.Context, n *node) bool {
		for _, body := range bodies {
			if _, err := l.requestUntil(ctx, n, http.MethodPost, "/api/v1/history/import", body); err != nil {
				return false
			}
		}
		return true
	}
}

// play interrupts an attempt, whose action in the audit trail is wanted, and gives the hub time to finish. It returns
// how often each action has succeeded according to the trail.
func (a interrupt) play(l *life, wanted string, try attempt) (done map[string]int) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	began, n, confirmed := time.Now(), l.node(a.Node), make(chan bool, 1)
	go func() { confirmed <- try(ctx, n) }()

	if a.Hangup {
		elapse(a.After)
		l.note("the client goes away")
		cancel()
	} else if a.Other {
		kill{Node: max(a.Node, 1) + 1, After: a.After}.interrupt(l)
	} else {
		kill{Node: a.Node, After: a.After}.interrupt(l)
	}
	isConfirmed := <-confirmed
	l.endTrouble()

	l.note("the hub gets time to finish")
	elapse(restTime)

	done = l.auditedSince(began)
	l.note("the request was confirmed: %t; the audit trail has %v", isConfirmed, done)
	if isConfirmed && done[wanted] == 0 {
		l.find(finding{Rule: whole, Text: "the hub has confirmed a change that the audit trail lacks"})
	}

	text, _ := l.request(l.nextNode(), http.MethodGet, "/api/v1/problems", "")
	if bytes.Contains(text, []byte("changeUnfinished")) {
		l.find(finding{Rule: whole, Text: "the hub has not finished the change: " + string(text)})
	}
	return done
}

// auditedSince counts the erasures, imports and undos that the audit trail has since a time, by their last actions.
func (l *life) auditedSince(began time.Time) map[string]int {
	var trail []byte
	l.insist(func() (err error) {
		trail, err = l.request(l.nextNode(), http.MethodGet, "/api/v1/audit?since="+timeFlag(began), "")
		return err
	})

	// A step that is repeated after a crash is audited again, so the last entry about each object counts.
	last := map[string]string{} // the action, by object
	for text := range bytes.Lines(trail) {
		var line struct {
			Object string
			Detail struct{ Action, Object string }
		}
		l.check(json.Unmarshal(text, &line))
		if strings.HasPrefix(line.Object, "history-") {
			last[line.Detail.Object] = line.Detail.Action
		}
	}

	done := map[string]int{}
	for _, action := range last {
		done[action]++
	}
	return done
}

// checkErased checks what an erasure takes besides the readings.
func (l *life) checkErased(device string) {
	left := func(what string, answer any) {
		l.find(finding{Rule: whole, Text: fmt.Sprintf("the erasure of %s has left %s: %s", device, what, jsonOf(answer))})
	}

	var list struct{ Corrections []object }
	l.ask(gemello("history", "corrections", "--device", device), &list)
	if len(list.Corrections) > 0 {
		left("corrections", list)
	}
	if _, exists := l.model.Devices[device]; !exists {
		return
	}

	var answer struct {
		Fields  []object
		Periods []struct{ Since time.Time }
	}
	for _, path := range []string{"/devices/" + device + "/latest", "/twins/" + device + "/periods"} {
		l.insist(func() error {
			text, err := l.request(l.nextNode(), http.MethodGet, "/api/v1"+path, "")
			if err == nil {
				l.check(json.Unmarshal(text, &answer))
			}
			return err
		})
	}

	if len(answer.Fields) > 0 {
		left("latest values", answer.Fields)
	}
	if slices.ContainsFunc(answer.Periods, func(p struct{ Since time.Time }) bool { return !p.Since.IsZero() }) {
		left("earlier tags", answer.Periods)
	}
}
