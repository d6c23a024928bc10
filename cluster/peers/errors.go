package peers

import "errors"

// Errors that callers branch on.
var (
	// ErrBusy: the member takes no more at this time. The message was not handled;
	// try again later. It has a method Busy() bool that answers true, so that
	// packages which may not import this one can recognise it.
	ErrBusy error = busy{}
	// ErrUnreachable: there is no link to the process. Nothing was sent.
	ErrUnreachable = errors.New("the other node is unreachable")
	// ErrBroken: the message was sent and no answer will come. Whether it was
	// handled is not known.
	ErrBroken = errors.New("the connection to the other node was lost; the request may or may not have been handled")
)

type busy struct{}

func (busy) Error() string { return "the other node is busy" }
func (busy) Busy() bool    { return true }
