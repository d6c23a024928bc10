package bus

import (
	"context"
	"errors"
	"net/netip"

	"github.com/gemello/gemello/ingest/mapping"
)

// ErrGuessing says that a password was not checked, because its address has sent too many wrong ones.
var ErrGuessing = errors.New("too many wrong passwords")

// Attempt is what a client shows to use a shared login. An anonymous client has neither name nor password.
type Attempt struct {
	Name, Password, ClientID string
	From                     netip.Addr
}

// Pass admits one connection of a shared login.
type Pass struct {
	Name string
	// Credential is the connection's [Hello.Secret].
	Credential string
	Gateway    Gateway
}

// Logins signs in the clients of shared logins. It is safe for concurrent use.
type Logins interface {
	// Claims reports whether a login has the client's name, or the network of an anonymous client. Unless
	// the client may be a device, Claims waits briefly for a login that another node has just created.
	Claims(ctx context.Context, a Attempt, mayBeDevice bool) bool
	// IsStranger reports whether the client's network has anonymous clients, and no login, user or device
	// has the client's name.
	IsStranger(ctx context.Context, a Attempt) bool
	// SignIn checks the client's password. It may block until ctx ends. The error wraps
	// ingest.ErrUnauthorized if the password is wrong.
	SignIn(ctx context.Context, a Attempt) (Pass, error)
}

// Gateway takes the messages of one connection of a shared login to the sensor rules.
type Gateway interface {
	// Wants reports whether the login has any sensor rule. It does not block.
	Wants() bool
	// Store makes telemetry of the messages that a rule gives to a sensor, and calls done once, when that
	// telemetry is durable or has failed. It may block, and keeps nothing of all.
	Store(all []mapping.Publication, done func(error))
}
