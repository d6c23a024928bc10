package engine

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/persistence/eventlog"
)

// maxRecalled is how many offsets of past events a term reads to learn what the sinks have heard.
const maxRecalled = 500_000

// Announce is an [alarm.Announcer].
func (e *Engine) Announce(ctx context.Context, q alarm.Inquiry) ([]alarm.Event, error) {
	if !e.hasRules() && len(q.Sent) == 0 {
		return nil, nil
	}
	r, err := e.ask(ctx, &request{Op: opAnnounce, Inquiry: q}, requestTimeout)
	return r.Events, err
}

// eventHeaders returns the value of eventlog.Row.Headers for an event.
func eventHeaders(e *alarm.Event) []byte {
	pairs := []string{alarm.OriginHeader, strconv.FormatInt(e.Origin, 10)}
	if e.Audience != nil {
		value, _ := json.Marshal(e.Audience) // the tracker has encoded the raise
		pairs = append(pairs, alarm.AudienceHeader, string(value))
	}
	b := binary.AppendVarint(nil, int64(len(pairs)/2))
	for _, text := range pairs {
		b = append(binary.AppendVarint(b, int64(len(text))), text...)
	}
	return b
}

// replayEvents visits the newest events of the topic.
func (t *term) replayEvents(ctx context.Context, visit func(*alarm.Event)) error {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	ranges, err := t.o.Log.Offsets(ctx, t.events)
	if err == nil {
		end := ranges[0].High
		from := max(ranges[0].Start, t.o.Log.Gaps(t.events, 0).Back(end, maxRecalled))
		err = t.o.Log.ScanRange(ctx, t.events, 0, from, end, func(r *eventlog.Record) error {
			var e alarm.Event
			if json.Unmarshal(r.Value, &e) == nil {
				visit(&e)
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("cannot read the past alarm events: %w", err)
	}
	return nil
}
