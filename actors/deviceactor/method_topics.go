package deviceactor

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// A method call on MQTT topics is answered by the device's next message on the response topic. That
// message does not say which request it answers, so the calls that share a response topic are sent one
// after the other. A call may spend half of its response timeout on waiting for its turn.

// subscribed reports whether the current session has subscribed to an MQTT topic, or to direct methods
// if topic is empty.
func (d *deviceActor) subscribed(topic string) bool {
	if topic == "" {
		return d.current != nil && d.features[featureMethods]
	}
	return d.current != nil && matches(d.filters, topic)
}

// awaitsTurn reports whether a call could be sent if no other call waited for its response topic.
func (d *deviceActor) awaitsTurn(c *methodCall) bool {
	if c.Topic == "" || !d.subscribed(c.Topic) {
		return false
	}
	for _, other := range d.methods.calls {
		if other.sent && other.ResponseTopic == c.ResponseTopic {
			return true
		}
	}
	return false
}

// request returns the message that has the session send a call.
func (c *methodCall) request() any {
	if c.Topic == "" {
		return &methodRequest{c.rid, c.Name, c.Payload}
	}
	return &ingest.TopicRequest{RID: c.rid, Topic: c.Topic, ResponseTopic: c.ResponseTopic, Body: c.TopicRequest()}
}

// timeToRespond returns how long the device has for its answer to a call that is sent now.
func (c *methodCall) timeToRespond(now time.Time) time.Duration {
	if c.Topic == "" {
		return c.ResponseTimeout
	}
	left := c.ConnectTimeout + c.ResponseTimeout - now.Sub(c.began)
	return min(c.ResponseTimeout, max(left, c.ResponseTimeout/2))
}

// whyNotPublished is whyNotCallable for a call on MQTT topics.
func (d *deviceActor) whyNotPublished(c *methodCall) error {
	switch {
	case d.awaitsTurn(c):
		return fmt.Errorf("%w: the request was not sent because earlier calls still wait for a message on the response topic; try again", device.ErrBusy)
	case d.current != nil && !d.subscribed(c.Topic):
		return fmt.Errorf("%s%.0w", noSubscription(d.filters), device.ErrNotOnline)
	}
	return device.ErrNotOnline
}
