package ingest

import "github.com/gemello/gemello/device"

// Input is a message for an input of a module. The session does not change or keep its slices.
type Input struct {
	Name       string // of the input
	Properties []Property
	Body       []byte
}

// InputSession is the Session of a module that can receive messages on its inputs. Only an edge
// gateway has such messages. The callbacks run on any goroutine; they must not block or call the
// session.
type InputSession interface {
	// WatchInputs is called at most once, before Hub.Connect returns. The session calls ready with
	// true when the client has subscribed to its inputs, and again when it has room after Input has
	// returned false. The session calls ready with false when the subscription or the connection
	// ends; the messages that the client has not answered by then have no outcome.
	WatchInputs(ready func(on bool))
	// Input sends a message and never blocks. It returns false if the client cannot take the
	// message now. Otherwise done is called at most once, with the client's answer.
	Input(m Input, done func(device.Outcome)) bool
}
