package mqtt

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// twinGet answers $iothub/twin/GET. The answer goes to the requester whether it
// has subscribed to answers or not: SDKs refresh after a reconnect without
// subscribing again.
func (c *conn) twinGet(rid string, p publication) error {
	if err := c.acknowledge(p, codeSuccess); err != nil {
		return err
	}
	if err := c.beginTwin(largestTwin); err != nil {
		return err
	}
	c.link.Twin(func(body []byte, err error) {
		if err != nil {
			c.endTwin(rid, err)
			return
		}
		if !c.canQueue(len(body)) {
			c.endTwin(rid, device.ErrBusy)
			return
		}
		c.answerTwin(rid, "200", "", body)
	})
	return nil
}

// canQueue tells whether a body can be queued. Who is also sent much else shall not lose its
// connection for asking.
func (c *conn) canQueue(body int) bool {
	const topic = 1 << 10
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.out)+c.inWrite+body+topic <= c.s.limits.OutboundBytes
}

// twinPatch answers $iothub/twin/PATCH/properties/reported. The PUBACK follows
// the hub's answer, whatever that is: the answer's status says it. Java may make a
// patch depend on the version that it knows.
func (c *conn) twinPatch(rid string, version []byte, p publication) error {
	ifVersion := int64(0)
	if version != nil {
		var err error
		if ifVersion, err = strconv.ParseInt(string(version), 10, 64); err != nil || ifVersion < 1 {
			return c.refusePatch(rid, p, fmt.Errorf("%w: $version must be a version number, not %.20q", ingest.ErrInvalid, version))
		}
	}
	if err := c.beginTwin(0); err != nil {
		return err
	}
	seq, err := c.push(entry{id: p.id, qos: p.qos})
	if err != nil {
		return err
	}
	patch := bytes.Clone(device.JSONText(p.body))
	c.link.PatchReported(patch, ifVersion, func(version int64, err error) {
		if err != nil {
			c.endTwin(rid, err)
		} else {
			c.answerTwin(rid, "204", "&$version="+strconv.FormatInt(version, 10), nil)
		}
		c.complete(seq, 1, nil)
	})
	return nil
}

// refusePatch answers a patch with the status of why, without asking the hub.
func (c *conn) refusePatch(rid string, p publication, why error) error {
	if err := c.beginTwin(0); err != nil {
		return err
	}
	c.endTwin(rid, why)
	return c.acknowledge(p, codeSuccess)
}

// largestTwin is the size of an answer with all that a twin may hold for its device.
const largestTwin = device.MaxDesiredSize + device.MaxReportedSize + 4<<10

// beginTwin takes one of the connection's twin requests. It blocks while there are too
// many, or while their answers might not fit beside what waits to be written: the socket
// is not read, and a client that sends many at once has all of them answered. answer is
// the greatest size of this one's.
func (c *conn) beginTwin(answer int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	full := func() bool {
		waits := len(c.out) + c.inWrite
		return c.twins >= c.s.limits.TwinRequests ||
			answer > 0 && c.twins+waits > 0 && waits+(c.twins+1)*answer > c.s.limits.OutboundBytes
	}
	for full() && !c.closing {
		c.space.Wait()
	}
	if c.closing {
		return errLost
	}
	c.twins++
	return nil
}

// twinError is the body of an error; Node decides by errorCode, others by the
// status in the topic.
type twinError struct {
	ErrorCode    int    `json:"errorCode"`
	TrackingID   string `json:"trackingId"`
	Message      string `json:"message"`
	TimestampUTC string `json:"timestampUtc"`
}

// azureTime formats a time for the body of an answer.
func azureTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.0000000Z") }

// endTwin answers with an error.
func (c *conn) endTwin(rid string, err error) {
	e := twinError{ErrorCode: 500001, Message: "the hub could not process the twin request; try again"}
	switch {
	case errors.Is(err, device.ErrFormat):
		e.ErrorCode, e.Message = 400006, err.Error()
	case errors.Is(err, ingest.ErrInvalid):
		e.ErrorCode, e.Message = 400004, err.Error()
	case errors.Is(err, ingest.ErrUnauthorized):
		e.ErrorCode, e.Message = 401003, "not authorized"
	case errors.Is(err, ingest.ErrNotFound):
		e.ErrorCode, e.Message = 404001, "the device does not exist"
	case errors.Is(err, ingest.ErrPrecondition):
		e.ErrorCode, e.Message = 412001, err.Error()
	case errors.Is(err, ingest.ErrTooLarge):
		e.ErrorCode, e.Message = 413001, err.Error()
	case errors.Is(err, device.ErrBusy):
		e.ErrorCode, e.Message = 429001, "too many twin requests or responses are pending; try again"
	}
	e.TrackingID = c.link.ID() + "/" + rid
	e.TimestampUTC = azureTime(c.s.clock())
	body, err := json.Marshal(e)
	if err != nil {
		body = nil
	}
	c.answerTwin(rid, strconv.Itoa(e.ErrorCode/1000), "", body)
}

// answerTwin sends an answer; rid goes back byte for byte.
func (c *conn) answerTwin(rid, status, version string, body []byte) {
	topic := make([]byte, 0, 64)
	topic = append(topic, topicTwinRes...)
	topic = append(topic, status...)
	topic = append(topic, "/?$rid="...)
	topic = append(topic, rid...)
	topic = append(topic, version...)
	c.s.metrics.twin.WithLabelValues(status).Inc()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.twins--
	c.space.Signal()
	c.publishLocked(topic, body)
}

// sendDesiredLocked notifies a client that has subscribed. A client that does
// not read is closed rather than left with an old twin: it reads the twin again
// when it comes back.
func (c *conn) sendDesiredLocked(version int64, patch []byte) {
	outcome := "dropped"
	if c.subs.has(filterDesired) {
		topic := strconv.AppendInt(append(make([]byte, 0, 64), topicDesired+"?$version="...), version, 10)
		if c.publishLocked(topic, patch) {
			outcome = "sent"
		}
	}
	c.s.metrics.desired.WithLabelValues(outcome).Inc()
}
