package listen

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/api"
)

// MissingListener is an optional listener that the node could not open and runs without.
type MissingListener struct {
	Name string // https or amqps
	Err  error
}

// Impact describes which clients cannot connect.
func (m *MissingListener) Impact() string {
	if m.Name == "amqps" {
		return "AMQP clients, including Event Hubs readers, cannot connect"
	}
	return "service SDKs and devices that use HTTPS or WebSocket cannot connect"
}

// Component describes the listener for /healthz. Every user without root sees this for
// port 443, so that case is short and leaves the alternatives to the startup log.
func (m *MissingListener) Component() api.Component {
	c := api.Component{
		Name: m.Name, State: api.Degraded, Cause: m.Err.Error(), Impact: m.Impact(),
		Next: "fix the cause and restart the node, or turn the listener off with --listeners." + m.Name + "=",
	}
	if denied, ok := errors.AsType[*portDeniedError](m.Err); ok {
		c.Cause = fmt.Sprintf("this user is not allowed to listen on port %d", denied.port)
		c.Next = fmt.Sprintf("if you need it, allow the port (see docs/operate/install.md) or set --listeners.%s", m.Name)
	}
	return c
}

// portDeniedError means that the operating system does not let this user listen on a port.
type portDeniedError struct {
	port int
	err  error // the full message, with the remedies
}

func (e *portDeniedError) Error() string { return e.err.Error() }
func (e *portDeniedError) Unwrap() error { return e.err }
