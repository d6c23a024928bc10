package amqp

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// The resources of a twin's requests.
const (
	reportedResource = "/properties/reported"
	desiredResource  = "/notifications/twin/properties/desired"
)

// takeTwinRequest answers one of the requests of azure-iot-wire 4.3.
func (d *deviceSession) takeTwinRequest(del peer.Delivery) {
	m, err := codec.ReadMessage(slices.Clone(del.Payload))
	if err != nil {
		del.Settle(codec.State{Outcome: codec.Rejected, Error: peer.Errorf(peer.Decode, "%v", err)})
		return
	}
	del.Settle(accepted)
	operation, _ := codec.Text(m.Annotations.Get("operation"))
	resource, _ := codec.Text(m.Annotations.Get("resource"))
	resource = strings.ToLower(resource)
	answer := func(status int32, version int64, body []byte) {
		d.answerTwin(m.Properties.CorrelationID, status, version, body)
	}
	switch operation = strings.ToUpper(operation); {
	case len(del.Payload) > maxRequest:
		d.refuseTwin(answer, fmt.Errorf("%w: the twin request has %d bytes; reported properties can have at most %d", ingest.ErrTooLarge, len(del.Payload), device.MaxReportedSize))
	case operation == "GET" && resource == "":
		d.link.Twin(func(body []byte, err error) {
			if err != nil {
				d.refuseTwin(answer, err)
				return
			}
			answer(200, 0, body)
		})
	case operation == "PATCH" && resource == reportedResource:
		// Java may make a patch depend on the version that it knows. Other SDKs send no version, or null.
		ifVersion, _ := codec.Integer(m.Annotations.Get("version"))
		d.link.PatchReported(slices.Clone(device.JSONText(m.Body())), ifVersion, func(version int64, err error) {
			if err != nil {
				d.refuseTwin(answer, err)
				return
			}
			answer(204, version, nil)
		})
	case (operation == "PUT" || operation == "DELETE") && resource == desiredResource:
		d.mu.Lock()
		d.desired = operation == "PUT"
		d.mu.Unlock()
		answer(200, 0, nil)
	default:
		d.refuseTwin(answer, fmt.Errorf("%w: the twin operation %.20q is not supported on %.80q", ingest.ErrInvalid, operation, resource))
	}
}

// answerTwin sends an answer; the id goes back as it came.
func (d *deviceSession) answerTwin(id any, status int32, version int64, body []byte) {
	m := codec.Message{Annotations: codec.Map{{Key: codec.Symbol("status"), Value: status}}, Data: [][]byte{body}}
	if version > 0 {
		m.Annotations = append(m.Annotations, codec.Pair{Key: codec.Symbol("version"), Value: version})
	}
	m.Properties.CorrelationID = id
	d.sendTwin(&m)
}

// sendTwin sends a message by the twin's link. A device that does not read is closed rather than left
// with an old twin: it reads the twin again when it comes back.
func (d *deviceSession) sendTwin(m *codec.Message) {
	q := d.queue(twin)
	if q == nil {
		return
	}
	if !q.Send(peer.Message{Payload: m.Append(nil), Settled: true}) {
		d.Close(ingest.ReasonSlow)
	}
}

// DesiredChanged implements ingest.Session.
func (d *deviceSession) DesiredChanged(_ int64, patch []byte) {
	d.mu.Lock()
	wants := d.desired
	d.mu.Unlock()
	if !wants {
		return
	}
	d.sendTwin(&codec.Message{Annotations: codec.Map{{Key: codec.Symbol("resource"), Value: "/properties/desired"}}, Data: [][]byte{patch}})
}

// refuseTwin answers with an error as Node reads it: its status, and a body of JSON.
func (d *deviceSession) refuseTwin(answer func(int32, int64, []byte), err error) {
	status := int32(500)
	switch {
	case errors.Is(err, ingest.ErrInvalid), errors.Is(err, device.ErrFormat):
		status = 400
	case errors.Is(err, ingest.ErrUnauthorized):
		status = 401
	case errors.Is(err, ingest.ErrNotFound):
		status = 404
	case errors.Is(err, ingest.ErrPrecondition):
		status = 412
	case errors.Is(err, ingest.ErrTooLarge):
		status = 413
	case errors.Is(err, device.ErrBusy):
		status = 429
	}
	body, marshalErr := json.Marshal(struct {
		Message    string `json:"message"`
		TrackingID string `json:"trackingId"`
	}{err.Error(), d.link.ID()})
	if marshalErr != nil {
		body = nil
	}
	answer(status, 0, body)
}
