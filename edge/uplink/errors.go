package uplink

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
)

// Errors of this package. When the hub refuses a request, the error instead wraps
// ingest.ErrUnauthorized, ErrNotFound, ErrInvalid, ErrTooLarge or ErrPrecondition, and a retry would
// fail too. A request that fails with any other error, such as device.ErrBusy, can be retried.
var (
	// ErrNotEdge means that the hub accepts the device's key, but the device is not an edge device.
	ErrNotEdge = errors.New("the device is not an edge device")
	// ErrOffline means that the connection to the hub has ended. It wraps device.ErrUnavailable.
	ErrOffline = fmt.Errorf("the gateway is not connected to the hub%.0w", device.ErrUnavailable)
	// ErrTakenOver means that the same identity has connected to the hub in another way.
	ErrTakenOver = errors.New("another connection of the same identity has replaced this connection")

	errOldHub = errors.New("the hub does not support edge gateways")
)

// hubError is a refusal in the hub's words.
type hubError struct {
	kind error // nil if the refusal has no sentinel
	text string
}

func (e *hubError) Error() string { return e.text }
func (e *hubError) Unwrap() error { return e.kind }

// fromAMQP converts an error that the hub sent for a link or a message. It returns nil for all other
// errors, which are failures of the connection.
func fromAMQP(err error) error {
	var (
		link   *amqp.LinkError
		conn   *amqp.ConnError
		remote *amqp.Error
	)
	switch {
	case errors.As(err, &conn):
		return nil
	case errors.As(err, &link) && link.RemoteErr != nil:
		remote = link.RemoteErr
	case !errors.As(err, &remote):
		return nil
	}
	e := &hubError{text: remote.Description}
	switch remote.Condition {
	case edgewire.NotEdgeCondition:
		e.kind = ErrNotEdge
	case amqp.ErrCondUnauthorizedAccess:
		e.kind = ingest.ErrUnauthorized
	case amqp.ErrCondNotFound:
		e.kind = ingest.ErrNotFound
	case amqp.ErrCondStolen:
		e.kind = ErrTakenOver
	case amqp.ErrCondMessageSizeExceeded:
		e.kind = ingest.ErrTooLarge
	case "com.microsoft:argument-error":
		e.kind = ingest.ErrInvalid
	case "com.microsoft:device-container-throttled":
		e.kind = device.ErrBusy
	default:
		e.kind = device.ErrUnavailable
	}
	return e
}

// fromStatus converts the status of a failed twin, token or HTTPS request.
func fromStatus(status int, text string) error {
	e := &hubError{kind: device.ErrUnavailable, text: fmt.Sprintf("the hub responded with status %d: %.500s", status, text)}
	switch status {
	case http.StatusBadRequest:
		e.kind = ingest.ErrInvalid
	case http.StatusUnauthorized, http.StatusForbidden:
		e.kind = ingest.ErrUnauthorized
	case http.StatusNotFound:
		e.kind = ingest.ErrNotFound
	case http.StatusPreconditionFailed:
		e.kind = ingest.ErrPrecondition
	case http.StatusRequestEntityTooLarge:
		e.kind = ingest.ErrTooLarge
	case http.StatusTooManyRequests:
		e.kind = device.ErrBusy
	}
	return e
}
