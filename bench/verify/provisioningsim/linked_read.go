package provisioningsim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/device/credential"
)

// deviceState is a device on one hub. The zero value means that the hub does not have the device.
type deviceState struct {
	status, reason string
	twin           string // tags and desired properties, as JSON with sorted members
	accepted       bool   // the hub takes a message from the device
}

func (r *linkedRun) readEverywhere(ctx context.Context, id string) (states []deviceState, err error) {
	states = make([]deviceState, len(r.hubs))
	for hub := range states {
		if states[hub], err = r.readDevice(ctx, hub, id); err != nil {
			return nil, err
		}
	}
	return states, nil
}

func (r *linkedRun) readDevice(ctx context.Context, hub int, id string) (s deviceState, err error) {
	if s.accepted, err = r.accepts(ctx, hub, id); err != nil {
		return s, err
	}
	var twin struct {
		Status, StatusReason string
		Tags                 map[string]any
		Properties           struct{ Desired map[string]any }
	}
	if err := r.hubs[hub].Call(ctx, http.MethodGet, "/twins/"+id, nil, nil, &twin); client.StatusOf(err) == http.StatusNotFound {
		return s, nil
	} else if err != nil {
		return s, err
	}
	s.status, s.reason, s.twin = twin.Status, twin.StatusReason, sections(twin.Tags, twin.Properties.Desired)
	return s, nil
}

// sections returns tags and desired properties as a JSON array, with sorted members and without metadata.
func sections(tags, desired map[string]any) string {
	desired = maps.Clone(desired)
	delete(desired, "$version")
	delete(desired, "$metadata")
	text, _ := json.Marshal([]any{tags, desired}) // decoded JSON always encodes
	return string(text)
}

// accepts sends a message as the device, and reports whether the hub has taken the message.
func (r *linkedRun) accepts(ctx context.Context, hub int, id string) (accepted bool, err error) {
	h := r.hubs[hub]
	token := credential.Sign(h.Host+"/devices/"+id, time.Now().Add(time.Hour), r.groupKey.Derive(id), "")
	q := &hubRequest{hub, http.MethodPost, "/devices/" + id + "/messages/events?api-version=2021-04-12", http.Header{"Authorization": {token}}, []byte("{}")}
	err = h.Retry(ctx, func(ctx context.Context) (bool, error) {
		resp, err := r.send(ctx, q)
		if accepted = resp.status == http.StatusNoContent; err == nil && !accepted && resp.status != http.StatusUnauthorized {
			err = fmt.Errorf("%s answers a message of %s with status %d", h.Host, id, resp.status)
		}
		return true, err
	})
	return accepted, err
}
