package deviceactor

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Reasons that a device actor closes a session for.
const (
	ClosedTakenOver = "taken_over" // a newer connection of the same device
	ClosedDisabled  = "disabled"   // the credential is no longer good
	ClosedMoved     = "moved"      // the client has missed something and has to connect again
	ClosedAside     = "aside"      // the node has stepped aside, and the client has to connect to another
)

// Session is the live connection of a device as its actor sees it. The methods
// never block and are called from the actor's goroutine.
type Session interface {
	Close(reason string)
	DesiredChanged(version int64, patch []byte)
	// Method sends a method's request; false: it can't reach the client.
	Method(rid, name string, payload []byte) bool
	// Command sends a command; false: it can't reach the client for now.
	Command(ingest.Command) bool
}

// Client is a connection that has shown a credential.
type Client interface {
	Session
	// Check verifies the credential against the identity, whose keys are sealed. It runs again
	// whenever the identity changes.
	Check(*device.Identity) error
}

// Recorder is a Client whose connection is recorded in the log.
type Recorder interface {
	// Record appends that the connection has begun. It runs again when the log says something
	// else. offset is that of the record.
	Record(done func(offset int64, err error))
}

// Attachment asks to make a connection the device's session.
type Attachment struct {
	ID     string // of the session, unique over all nodes and restarts
	Client Client

	// Expiry is how many seconds the session outlives the connection: 0 ends it
	// with it, device.NeverExpires keeps it. Clean ends an earlier one.
	Expiry uint32
	Clean  bool
	// Commands is how many the client takes before it has settled one, if that is less
	// than the hub would send; 0: it doesn't say.
	Commands int
	// Begin, when not nil, is told what the connection begins with before Attach returns.
	Begin func(Beginning)
}

// Beginning is what a connection begins with.
type Beginning struct {
	// Resumed says that an earlier session goes on, with these subscriptions.
	Resumed       bool
	Subscriptions string
	// Ends says that a persistent session is over. A crash would bring it back
	// until the record of the connection is in the log.
	Ends bool
}
