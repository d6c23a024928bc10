package mqtt

import (
	"bytes"
	"net/http"
	"slices"

	"github.com/gemello/gemello/ingest"
)

var _ ingest.TopicSession = (*conn)(nil)

// awaitedResponse is a method call that the client's next message on a topic answers.
type awaitedResponse struct{ rid, topic string }

// Request implements ingest.TopicSession. Like other method calls, the request has QoS 0. An MQTT 5
// client also gets the response topic, and the ID of the call as correlation data.
func (c *conn) Request(r ingest.TopicRequest) bool {
	return c.countMethod(c.sendRequest(r))
}

func (c *conn) sendRequest(r ingest.TopicRequest) bool {
	p := topicPublish{topic: r.Topic, body: r.Body}
	p.props = appendSized(append(p.props, propResponseTopic), r.ResponseTopic)
	p.props = appendSized(append(p.props, propCorrelation), r.RID)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.attached || c.closing || !c.matchLocked(&p) {
		return false
	}
	packet := p.packet(c.level, 0, false)
	if len(packet) > c.maxOut || !c.hasRoomLocked(len(packet)) {
		return false
	}
	c.sendLocked(packet)
	if c.methods == nil {
		c.methods = &methodCalls{}
	}
	awaited := slices.DeleteFunc(c.methods.awaited, func(a awaitedResponse) bool { return a.topic == r.ResponseTopic })
	if len(awaited) >= maxMethodCalls {
		awaited = slices.Delete(awaited, 0, 1)
	}
	c.methods.awaited = append(awaited, awaitedResponse{r.RID, r.ResponseTopic})
	return true
}

// noteResponse passes a message to the method call that waits for its topic, if there is one. The
// message is still telemetry.
func (c *conn) noteResponse(topic string, p publication) {
	if rid := c.takeAwaited(topic, p.props); rid != "" {
		c.mayWait()
		c.link.MethodResponse(rid, http.StatusOK, bytes.Clone(p.body))
	}
}

// takeAwaited returns the ID of the call that a message answers, or "". A message with the correlation
// data of another request answers no call.
func (c *conn) takeAwaited(topic string, props *properties) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.methods == nil {
		return ""
	}
	for i, a := range c.methods.awaited {
		if a.topic == topic && (props == nil || !props.has(propCorrelation) || string(props.correlation) == a.rid) {
			c.methods.awaited = slices.Delete(c.methods.awaited, i, i+1)
			return a.rid
		}
	}
	return ""
}
