package pubsubapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// maxCleared is the most retained messages that one request clears.
const maxCleared = 5000

// Publication is the body of POST mqtt/publish.
type Publication struct {
	Topic string `json:"topic"`
	Payload
	QoS    int  `json:"qos"`
	Retain bool `json:"retain"`
}

// Cleared is the response to DELETE mqtt/retained.
type Cleared struct {
	Cleared int    `json:"cleared"`
	Next    string `json:"next,omitempty"`
}

// message returns the message to publish, or why it cannot be published.
func (p *Publication) message(limit bus.Limit) (bus.Message, error) {
	m := bus.Message{Topic: p.Topic, Payload: p.BodyBase64, QoS: byte(p.QoS), Retain: p.Retain}
	switch {
	case p.QoS < 0 || p.QoS > 2:
		return m, invalidf("qos is %d, but must be 0, 1 or 2", p.QoS)
	case p.Body != "" && len(p.BodyBase64) > 0:
		return m, invalidf("the request has both body and bodyBase64; give only one of them")
	case p.Body != "":
		m.Payload = []byte(p.Body)
	}
	switch err := limit.Check(&m); {
	case errors.Is(err, ingest.ErrTooLarge):
		return m, fmt.Errorf("%w%.0w", err, device.ErrTooLarge)
	case err != nil:
		return m, invalidf("%w", err)
	}
	return m, nil
}

// publish needs no rule, because only operators and admins get here, and they may use all topics
// unless they are limited to a group of devices.
func (h *handlers) publish(ctx context.Context, c *rest.Call, r *router.Router) error {
	body, err := c.Body(int64(6*h.MaxMessage.Bytes() + 16<<10)) // JSON may escape every character
	if err != nil {
		return err
	}
	var in Publication
	if err := rest.DecodeJSON(body, &in); err != nil {
		return err
	}
	// With a misspelled member for the payload, a retained message would be cleared instead of replaced.
	strict := json.NewDecoder(bytes.NewReader(body))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&in); err != nil {
		return invalidf("the request body has an %.200s; the payload belongs in body or bodyBase64", strings.TrimPrefix(err.Error(), "json: "))
	}
	m, err := in.message(h.MaxMessage)
	if err != nil {
		return err
	}
	if err := h.permitTopic(ctx, c, m.Topic); err != nil {
		return err
	}
	err = h.audited(ctx, c, "publish", "topics/"+m.Topic, func() error { return r.Publish(ctx, principalOf(c), []bus.Message{m}) })
	if err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (h *handlers) clearRetained(ctx context.Context, c *rest.Call, r *router.Router) error {
	q := c.R.URL.Query()
	filter := q.Get("filter")
	if err := mqtttopic.CheckFilter(filter); err != nil {
		return invalidf("filter: %w", err)
	}
	if err := r.CatchUp(ctx); err != nil {
		return unavailable(err)
	}
	mayClear, release, err := h.clearable(ctx, c)
	if err != nil {
		return err
	}
	defer release()
	var out Cleared
	var empty []bus.Message
	for m := range retainedNear(r, filter, q.Get("after")) {
		if !mqtttopic.Match(filter, m.Topic) || !mayClear(m) {
			continue
		}
		if len(empty) == maxCleared {
			out.Next = empty[maxCleared-1].Topic
			break
		}
		empty = append(empty, bus.Message{Topic: m.Topic, QoS: m.QoS, Retain: true})
	}
	if out.Cleared = len(empty); out.Cleared > 0 {
		err := h.audited(ctx, c, "delete", "retained/"+filter, func() error { return r.Publish(ctx, principalOf(c), empty) })
		if err != nil {
			return err
		}
	}
	return reply(c, out)
}
