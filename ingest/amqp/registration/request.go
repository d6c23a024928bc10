package registration

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// The application properties of a request, and its operations.
const (
	propertyOperation   = "iotdps-operation-type"
	propertyOperationID = "iotdps-operation-id"

	operationRegister = "iotdps-register"
	operationPoll     = "iotdps-get-operationstatus"
	operationLookup   = "iotdps-get-registration"
)

// Codes of the errors that are found before the registrar is asked (azure-iot-wire 12).
const (
	codeBadRequest   = 400004
	codeUnauthorized = 401002
)

// javaDelay is the least time before a request without a correlation ID is answered. Java's SDK sends
// such requests. It starts to wait only after it has sent one, and misses a response that comes sooner.
const javaDelay = 100 * time.Millisecond

// take starts to answer a request. The answer is made on another goroutine, so that the reader sees
// when the connection ends.
func (a *applicant) take(d peer.Delivery) {
	m, err := codec.ReadMessage(slices.Clone(d.Payload))
	d.Payload = nil
	now := a.o.Clock()
	a.mu.Lock()
	a.lastRequest = now
	responses := a.responses
	a.mu.Unlock()
	refused := a.refused
	a.requests.Go(func() {
		earliest := time.NewTimer(javaDelay)
		defer earliest.Stop()
		var r ingest.RegistrationResponse
		switch {
		case refused:
			r = ingest.RegistrationError(codeUnauthorized, "Unauthorized", now)
		case err != nil:
			r = a.badRequest("the request is not a valid AMQP message: %v", err)
		case responses == nil:
			r = a.badRequest("there is no link for the response; attach a receiver before you send a request")
		default:
			r = a.ask(m)
		}
		if m.Properties.CorrelationID == nil {
			select {
			case <-earliest.C:
			case <-a.ctx.Done():
			}
		}
		a.answer(d, m, r, responses)
	})
}

func (a *applicant) badRequest(format string, args ...any) ingest.RegistrationResponse {
	return ingest.RegistrationError(codeBadRequest, fmt.Sprintf(format, args...), a.o.Clock())
}

// ask passes a request to the registrar.
func (a *applicant) ask(m *codec.Message) ingest.RegistrationResponse {
	ctx, cancel := context.WithTimeout(a.ctx, requestTimeout)
	defer cancel()
	credentials := a.credentials
	switch operation := operationOf(m); operation {
	case operationRegister:
		return a.o.Registrar.Register(ctx, &credentials, bodyOf(m))
	case operationPoll:
		id, _ := codec.Text(m.ApplicationProperties.Get(propertyOperationID))
		if id == "" {
			return a.badRequest("the request lacks the application property %s", propertyOperationID)
		}
		return a.o.Registrar.Poll(ctx, &credentials, id)
	case operationLookup:
		return a.o.Registrar.Lookup(ctx, &credentials)
	default:
		return a.badRequest("the application property %s is %.40q; it must be %s, %s or %s", propertyOperation, operation, operationRegister, operationPoll, operationLookup)
	}
}

func operationOf(m *codec.Message) string {
	operation, _ := codec.Text(m.ApplicationProperties.Get(propertyOperation))
	return operation
}

// bodyOf returns the body of a request, which is in data sections or in a value.
func bodyOf(m *codec.Message) []byte {
	switch v := m.Value.(type) {
	case string:
		return []byte(v)
	case []byte:
		return v
	}
	return m.Body()
}

// answer settles a request, and sends the response if the request has succeeded.
func (a *applicant) answer(d peer.Delivery, request *codec.Message, r ingest.RegistrationResponse, responses *peer.Queue) {
	if r.Status >= http.StatusMultipleChoices {
		e := &codec.Error{Condition: conditionOf(r.Status), Description: string(r.Body), Info: retryAfter[codec.Symbol](r)}
		d.Settle(codec.State{Outcome: codec.Rejected, Error: e})
		return
	}
	// The certificate may not have been checked when the first link was attached. A poll's 202 proves
	// nothing, because the registrar also gives that response when it cannot check the credentials.
	if r.Status != http.StatusAccepted || operationOf(request) != operationPoll {
		a.trust()
	}
	d.Settle(codec.State{Outcome: codec.Accepted})
	response := codec.Message{ApplicationProperties: retryAfter[string](r), Data: [][]byte{r.Body}}
	if response.Properties.CorrelationID = request.Properties.CorrelationID; response.Properties.CorrelationID == nil {
		response.Properties.CorrelationID = request.Properties.MessageID
	}
	if !responses.Send(peer.Message{Payload: response.Append(nil), Settled: true}) {
		a.conn.Close(peer.Errorf(peer.LimitExceeded, "cannot send the response to a registration request; keep the receiver attached and give it link credit"))
	}
}

// retryAfter returns the delay of a response in seconds, or nil if it has none. The SDK for .NET
// spells the key with capitals, and the other SDKs without.
func retryAfter[Key ~string](r ingest.RegistrationResponse) codec.Map {
	if r.RetryAfter <= 0 {
		return nil
	}
	seconds := int32(r.RetryAfter / time.Second)
	return codec.Map{{Key: Key("retry-after"), Value: seconds}, {Key: Key("Retry-After"), Value: seconds}}
}

// conditionOf returns the AMQP error condition for an HTTP status. Most SDKs repeat a request after
// Throttled and Internal.
func conditionOf(status int) codec.Symbol {
	switch {
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return peer.Unauthorized
	case status == http.StatusNotFound:
		return peer.NotFound
	case status == http.StatusTooManyRequests:
		return peer.Throttled
	case status >= http.StatusInternalServerError:
		return peer.Internal
	}
	return peer.ArgumentError
}
