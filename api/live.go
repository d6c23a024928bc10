package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// LiveQueries follows queries as twins change. Its methods may be called from any
// goroutine.
type LiveQueries interface {
	// Follow begins a live query, with positions from where an earlier one was. The
	// error wraps device.ErrArgument, device.ErrUnavailable or device.ErrBusy. ctx bounds
	// the beginning alone.
	Follow(ctx context.Context, q *query.Query, after []device.LogPosition) (LiveQuery, error)
}

// LiveQuery is a query that is followed until Close.
type LiveQuery interface {
	// Ready holds a token when there is something to take.
	Ready() <-chan struct{}
	// Take returns the events that wait, and the position to resume from after
	// them, "" while there is none. open is false after the last event.
	Take() (events []query.Event, position string, open bool)
	Close()
}

const headerLastID = "Last-Event-ID"

// Reasons for which the API itself ends a stream.
const cutUnauthorized = "unauthorized"

// followQuery answers a query with server-sent events for as long as the client
// listens and allowed says that it may.
func followQuery(ctx context.Context, c *rest.Call, live LiveQueries, heartbeat time.Duration, q *query.Query, allowed func() error) error {
	c.Operation = "live_query"
	if live == nil {
		return fmt.Errorf("%w: this node does not serve live queries", rest.ErrNotYet)
	}
	if c.R.Header.Get(rest.HeaderContinuation) != "" {
		return fmt.Errorf("%w: a live query cannot be paged; omit either the %s header or Accept: %s", device.ErrArgument, rest.HeaderContinuation, rest.EventStream)
	}
	after, err := device.ParsePositions(c.R.Header.Get(headerLastID))
	if err != nil {
		return fmt.Errorf("%s: %w", headerLastID, err)
	}
	l, err := live.Follow(ctx, q, after)
	if err != nil {
		return err
	}
	defer l.Close()
	w := &eventWriter{EventWriter: rest.EventWriter{Call: c}}
	c.W.Header().Set(rest.HeaderItemType, itemType(q))
	w.Begin()
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	w.comment("live")
	for err := w.Flush(); err == nil; err = w.Flush() {
		alive := false
		select {
		case <-c.R.Context().Done(): // of the client or of its session
		case <-l.Ready():
		case <-beat.C:
			alive = true
		}
		gone := c.R.Context().Err() != nil
		if (alive || gone) && allowed() != nil {
			w.event(&query.Event{Kind: query.Cut, Reason: cutUnauthorized})
			return w.end()
		}
		if gone {
			return nil
		}
		events, position, open := l.Take()
		for i := range events {
			w.event(&events[i])
		}
		if alive {
			w.comment("heartbeat")
		}
		w.id(position)
		if !open {
			return w.end()
		}
	}
	return nil // the client has gone
}

// eventWriter writes the events of one answer.
type eventWriter struct {
	rest.EventWriter
	last string // position sent last
}

// event appends an event without its id.
func (w *eventWriter) event(e *query.Event) {
	w.Buf = append(append(w.Buf, "event: "...), e.Kind.String()...)
	w.Buf = append(w.Buf, "\ndata: "...)
	w.Buf = append(w.Buf, liveData(e)...)
	w.Buf = append(w.Buf, "\n\n"...)
}

// liveData is the data of an event: one line of JSON.
func liveData(e *query.Event) []byte {
	switch e.Kind {
	case query.Added, query.Changed, query.Removed:
		return rest.Marshal(struct {
			DeviceID string          `json:"deviceId"`
			ModuleID string          `json:"moduleId,omitempty"`
			Position string          `json:"position"`
			Row      json.RawMessage `json:"row,omitempty"`
		}{e.Ref.Device, e.Ref.Module, fmt.Sprintf("%d:%d", e.Position.Partition, e.Position.Next), e.Row})
	case query.Reset:
		return rest.Marshal(struct {
			Reason string `json:"reason"`
		}{e.Reason})
	case query.Cut:
		return rest.Marshal(struct {
			Reason  string `json:"reason"`
			Message string `json:"message"`
		}{e.Reason, cutMessage(e.Reason)})
	}
	return []byte("{}")
}

// cutMessage says what a client can do about the end of its stream.
func cutMessage(reason string) string {
	switch reason {
	case "slow":
		return "the client did not read events fast enough; read faster or narrow the query, and resume with " + headerLastID
	case "rows":
		return "the results of this node's live queries have too many rows in total; narrow the WHERE condition"
	case "stopping":
		return "the node is shutting down; resume with " + headerLastID + " after it restarts"
	case "missed":
		return "changes were missed while the query was being resumed; resume it again with " + headerLastID
	case cutUnauthorized:
		return "the token has expired or has been revoked, or the user's rights have changed; resume with " + headerLastID + ", and with a new token if this one is refused"
	}
	return "the live query failed; see the node's log for the cause"
}

// id ends what was appended with the position to resume from, if it is a new one.
// Without data it is no event for the client, who remembers it all the same.
func (w *eventWriter) id(position string) {
	if position == "" || position == w.last {
		return
	}
	w.last = position
	w.Buf = append(append(append(w.Buf, "id: "...), position...), "\n\n"...)
}

func (w *eventWriter) comment(text string) {
	w.Buf = append(append(append(w.Buf, ": "...), text...), "\n\n"...)
}

// end sends what is left; the connection may serve other requests after it.
func (w *eventWriter) end() error {
	if w.Flush() == nil {
		// A deadline of the past would end the next answer; a failure here only
		// ends the connection.
		_ = http.NewResponseController(w.Call.W).SetWriteDeadline(time.Time{})
	}
	return nil
}
