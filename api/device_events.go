package api

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// maxDeviceEvents is how many of a device's newest events are returned.
const maxDeviceEvents = 100

// deviceEvent is a record of the device log, as the user may see it, with its outcome.
type deviceEvent struct {
	Record json.RawMessage `json:"record"`
	*requestOutcome
}

// isDeviceEvent leaves out telemetry, and the records that a device causes just by waiting for messages.
func isDeviceEvent(r *TopicRecord) bool {
	switch recordHeader(r, device.HeaderKind) {
	case "", device.KindTelemetry, device.KindReceive, device.KindSubscribed, device.KindDue, device.KindReread:
		return false
	}
	return true
}

// deviceEvents answers with the newest events of a device or module, the oldest first.
func (a *Admin) deviceEvents(ctx context.Context, c *rest.Call) error {
	id, err := adminDevice(c)
	if err != nil {
		return err
	}
	q := c.R.URL.Query()
	query := topicQuery{Topic: a.deviceLog(), Key: &id, Last: maxDeviceEvents, After: q.Get("after")}
	request, err := query.request()
	if err != nil {
		return err
	}
	since, err := a.pastBegins(ctx, c, id)
	if err != nil {
		return err
	}
	hidesCalls := a.checkUnshared(ctx, c, id) != nil
	request.Accept = func(r *TopicRecord) bool {
		if (c.Group != nil && originOf(r).Before(since)) || (hidesCalls && isCall(r)) {
			return false
		}
		return isDeviceEvent(r) && recordHeader(r, device.HeaderModule) == q.Get("module")
	}
	places, err := a.openReader(ctx, &request, "")
	if err != nil {
		return err
	}
	defer places.release()
	events, outcomes := []deviceEvent{}, openOutcomes{}
	err = a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
		if view := a.viewOf(c.User, request.Topic, r); view != nil {
			events = append(events, deviceEvent{recordLine(view), outcomes.add(r)})
		}
		return nil
	})
	if err != nil {
		return err
	}
	outcomes.resolve(ctx, a.o.Verdicts)
	// The record of a long connection may be too far back to be found. A deleted device has only events.
	entry, _ := a.o.Hub.Identity(ctx, device.Ref{Device: id, Module: q.Get("module")})
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Events    []deviceEvent `json:"events"`
		Connected bool          `json:"connected"`
		Since     time.Time     `json:"since,omitzero"`
	}{events, entry.Presence.Connected, entry.Presence.Updated.UTC()}))
}
