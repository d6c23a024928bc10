package cluster

import "errors"

// Errors that callers branch on.
var (
	// ErrBusy: a bound is reached (the actor's mailbox, the messages held for its
	// next activation, or Options.MaxActivations). The message was not taken; try
	// again later. It has a method Busy() bool that answers true, so that packages
	// which may not import this one can recognise it.
	ErrBusy error = busy{}
	// ErrFull is the ErrBusy for Options.MaxActivations. It also has a method Full() bool.
	ErrFull error = atLimit{}
	// ErrStopped: the cluster is stopping or has stopped.
	ErrStopped = errors.New("this node is shutting down and accepts no more device requests; try another node, or try again later")
	// ErrFailed: the device actor ended before it answered, most often because it
	// panicked. Whether the message took effect is not known.
	ErrFailed = errors.New("the node's handler for the device stopped before it responded (try again)")
	// ErrNoPartition: Options.Partitions knows no partition for the device id.
	ErrNoPartition = errors.New("internal error: the device ID does not map to any partition")
)

// errUndelivered: the actor had stopped when the message reached it, so nobody
// has seen the message and it may be sent again.
var errUndelivered = errors.New("the request was not delivered, because the node's handler for the device had already stopped (try again)")

type busy struct{}

func (busy) Error() string { return "busy" }
func (busy) Busy() bool    { return true }

type atLimit struct{}

func (atLimit) Error() string { return "the node has no memory for another device" }
func (atLimit) Full() bool    { return true }
func (atLimit) Unwrap() error { return ErrBusy }

// isBusy recognises the answer of a full mailbox, whichever package declares it.
func isBusy(err error) bool {
	var b interface{ Busy() bool }
	return errors.As(err, &b) && b.Busy()
}
