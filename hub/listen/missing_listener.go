package listen

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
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

// LogLimitations logs the listeners that are missing, and the connections for which the process has no files.
// They are warnings only if the configuration shows that somebody counts on them.
func (b *Listeners) LogLimitations(ctx context.Context, logger *slog.Logger, c *config.Config) {
	for _, m := range b.Missing {
		protocol := map[string]string{"https": "HTTPS", "amqps": "AMQP"}[m.Name]
		text := fmt.Sprintf("the %s listener is off, so %s; if none needs it, set --listeners.%s=", protocol, m.Impact(), m.Name)
		logger.Log(ctx, warnIf(!c.LoopbackOnly()), text, "err", m.Err)
	}

	if f := &b.Devices.Files; f.short() {
		isChosen, leavesNoRoom := c.Origin["limits.connections"] != "", f.most <= f.beside()
		logger.Log(ctx, warnIf(isChosen || leavesNoRoom), "the open file limit is too low for limits.connections; devices beyond the limit cannot connect",
			"files", f.most, "needed", f.need(), "limits.connections", f.Connections, "next", f.remedy())
	}
}

func warnIf(matters bool) slog.Level {
	if matters {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// portDeniedError means that the operating system does not let this user listen on a port.
type portDeniedError struct {
	port int
	err  error // the full message, with the remedies
}

func (e *portDeniedError) Error() string { return e.err.Error() }
func (e *portDeniedError) Unwrap() error { return e.err }
