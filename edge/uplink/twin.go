package uplink

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
)

const (
	// maxPending bounds the twin requests of a session that wait for a response.
	maxPending = 64
	// twinTimeout bounds the wait for a response. The hub gives up after 30 s.
	twinTimeout = time.Minute
)

// attachTwin attaches the first links of a session, which starts the session at the hub.
func (s *Session) attachTwin(o SessionOptions) (err error) {
	var properties map[string]any
	if o.ModelID != "" {
		properties = map[string]any{"com.microsoft:model-id": o.ModelID}
	}
	if s.twinAnswers, err = s.conn.newReceiver(address(s.ref, "twin"), 16, properties); err != nil {
		return err
	}
	s.receive(s.ctx, s.twinAnswers, func(_ *amqp.Receiver, m *amqp.Message) { s.takeTwinMessage(m, o.Desired) })
	s.twinRequests, err = s.conn.newSender(address(s.ref, "twin"), amqp.SenderSettleModeSettled, nil)
	return err
}

// takeTwinMessage handles a response or a patch of the desired properties.
func (s *Session) takeTwinMessage(m *amqp.Message, desired func(int64, []byte)) {
	if m.Properties != nil && m.Properties.CorrelationID != nil {
		id, _ := m.Properties.CorrelationID.(string)
		s.mu.Lock()
		defer s.mu.Unlock()
		if waiting := s.pending[id]; waiting != nil {
			delete(s.pending, id)
			waiting <- m
		}
		return
	}
	if desired == nil {
		return
	}
	// A map, because a struct would also match a property named $VERSION.
	var members map[string]json.RawMessage
	var version int64
	if json.Unmarshal(m.GetData(), &members) == nil && json.Unmarshal(members["$version"], &version) == nil {
		desired(version, m.GetData())
	}
}

// request sends a twin request, and returns the response if its status is a success.
func (s *Session) request(ctx context.Context, annotations amqp.Annotations, body []byte) (*amqp.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, twinTimeout)
	defer cancel()
	id, response := s.conn.name(), make(chan *amqp.Message, 1)
	s.mu.Lock()
	if len(s.pending) >= maxPending {
		s.mu.Unlock()
		return nil, fmt.Errorf("%w: the gateway is still waiting for the hub to answer %d twin requests of device %s; try again later", device.ErrBusy, maxPending, s.ref)
	}
	s.pending[id] = response
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.pending, id)
	}()
	m := &amqp.Message{Annotations: annotations, Properties: &amqp.MessageProperties{CorrelationID: id}, Data: [][]byte{body}}
	if err := s.send(ctx, s.twinRequests, m); err != nil {
		return nil, err
	}
	select {
	case m = <-response:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.Done():
		return nil, s.Err()
	}
	if status := int(integer(m.Annotations["status"])); status != http.StatusOK && status != http.StatusNoContent {
		return nil, fromStatus(status, errorText(m.GetData()))
	}
	return m, nil
}

// Twin reads the twin as a device sees it: {"desired":{…,"$version":n},"reported":{…,"$version":m}}.
func (s *Session) Twin(ctx context.Context) ([]byte, error) {
	m, err := s.request(ctx, amqp.Annotations{"operation": "GET"}, nil)
	if err != nil {
		return nil, err
	}
	return m.GetData(), nil
}

// PatchReported merges a patch into the reported properties, and returns their new version. If
// ifVersion is above 0 and is not the current version, the error wraps ingest.ErrPrecondition.
func (s *Session) PatchReported(ctx context.Context, patch []byte, ifVersion int64) (int64, error) {
	annotations := amqp.Annotations{"operation": "PATCH", "resource": "/properties/reported"}
	if ifVersion > 0 {
		annotations["version"] = ifVersion
	}
	m, err := s.request(ctx, annotations, patch)
	if err != nil {
		return 0, err
	}
	return integer(m.Annotations["version"]), nil
}
