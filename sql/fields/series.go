package fields

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Limits of the events that a sample keeps whole.
const (
	maxKept      = 4096
	maxKeptBytes = 4 << 20
)

// keptEvent is an event of a device with its arrival.
type keptEvent struct {
	twoseries.Event
	arrival windows.Tick
}

// keep keeps an event of a device, which has a number from 1 on within its message.
func (s *Sample) keep(e *sql.Envelope, topic string, number int, payload *windows.Value) {
	if len(s.kept) == maxKept || s.keptBytes > maxKeptBytes || e.DeviceID == "" {
		return
	}

	event := twoseries.EventOf(e, s.unreadable.Input, strings.Clone(topic), jsontext.AppendValue(nil, payload))
	event.Sender, event.Number = strings.Clone(e.DeviceID), number
	s.kept, s.keptBytes = append(s.kept, keptEvent{event, e.Enqueued}), s.keptBytes+len(event.JSON)+len(topic)
}

// TwoSeries shows the kept events to a scanner in the order of their arrival, and sums up what inspect finds in
// them. The events have no twin, and no other property than the topic.
func (s *Sample) TwoSeries(scanner *sql.Scanner, inspect func(*twoseries.Event) (remark.Event, bool)) (tally remark.Tally) {
	slices.SortStableFunc(s.kept, func(a, b keptEvent) int { return cmp.Compare(a.arrival, b.arrival) })

	var suspect twoseries.Suspect
	for i := range s.kept {
		e := &s.kept[i]
		envelope := sql.Envelope{DeviceID: e.Sender, Key: []byte(e.Sender), Enqueued: e.arrival, Processed: e.arrival, Measured: e.Measured}
		envelope.Property = func(name string) (string, bool) { return e.Topic, name == "topic" && e.Topic != "" }
		if scanner.Scan(e.JSON, &envelope) != nil {
			continue
		}

		if finding, found := inspect(&e.Event); found {
			tally.Add(&finding)
			suspect.Note(&finding, &e.Event)
		} else if suspect.IsSplit(&e.Event) {
			tally, suspect = remark.Tally{}, twoseries.Suspect{}
		}
	}
	return tally
}

// TwoSeriesIn is [Sample.TwoSeries] for the queries of a pipeline, if the sample has the messages of devices.
func (s *Sample) TwoSeriesIn(queries []*sql.Query) (tally remark.Tally) {
	uses := sql.KeyUsesOf(queries)
	for _, leaf := range sql.Leaves(queries) {
		reader := twoseries.NewReader(leaf, uses)
		if needsMore := leaf.Applies() || len(leaf.UserFunctions()) > 0; reader == nil || needsMore {
			continue
		}

		var check twoseries.Check
		scanner := sql.NewScanner(leaf)
		tally.Overlay(s.TwoSeries(scanner, func(e *twoseries.Event) (remark.Event, bool) {
			if env := scanner.Env(0); leaf.Accept(env) {
				return check.Inspect(reader, 0, env, e)
			}
			return remark.Event{}, false
		}))
	}
	return tally
}
