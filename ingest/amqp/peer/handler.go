package peer

import (
	"context"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// Handler decides what the links of a connection are for. Its methods are called by
// the goroutine that reads the connection, and hold up all of its links while they
// run.
type Handler interface {
	// Plain judges the name and password of SASL PLAIN. An error refuses the
	// sign-in.
	Plain(ctx context.Context, name, password string) error
	// Attach is asked about each link that the peer begins. It answers now or
	// later, from any goroutine, by one of the link's methods Take, Give and Refuse.
	Attach(l *Link)
	// Watch is called each second, for what ends by time. It must not block.
	Watch(now time.Time)
	// Closed is called once, when the connection has ended and all its links were
	// told.
	Closed()
}

// Inbound is what is done with messages that the peer sends by a link.
type Inbound struct {
	Credit  int            // messages that it may have under way
	MaxSize int            // bytes of a message, which the peer is told
	Slack   int            // that one may have beyond it, for peers that count in another way
	Take    func(Delivery) // called by the reader in the order in which they came; it may block, and has to settle each
	Closed  func()         // the link has ended; nil: nobody wants to know
	// Receiver, if not nil, takes the place of Take and Closed.
	Receiver Receiver
	// Properties are those of the link that the peer is told.
	Properties codec.Map
}

// Receiver has the functions of an [Inbound] as methods. Each closure is an object on the heap, which
// matters for the links of a million devices.
type Receiver interface {
	Take(Delivery)
	Closed(*Link)
}

// Sender has the functions of an [Outbound] as methods, for the same reason as [Receiver].
type Sender interface {
	Ready(*Link)
	Closed(*Link)
	Drain(context.Context, *Link)
	Drained(*Link)
}

// OnClosed is a [Sender] that only wants to know when its link has ended.
type OnClosed func()

func (f OnClosed) Closed(*Link)               { f() }
func (OnClosed) Ready(*Link)                  {}
func (OnClosed) Drain(context.Context, *Link) {}
func (OnClosed) Drained(*Link)                {}

type inboundFuncs struct {
	take   func(Delivery)
	closed func()
}

func (f inboundFuncs) Take(d Delivery) { f.take(d) }
func (f inboundFuncs) Closed(*Link)    { callIfSet(f.closed) }

type outboundFuncs struct{ out Outbound }

func (f outboundFuncs) Ready(*Link)                        { callIfSet(f.out.Ready) }
func (f outboundFuncs) Closed(*Link)                       { callIfSet(f.out.Closed) }
func (f outboundFuncs) Drain(ctx context.Context, _ *Link) { f.out.Drain(ctx) }
func (f outboundFuncs) Drained(*Link)                      { callIfSet(f.out.Drained) }

func callIfSet(f func()) {
	if f != nil {
		f()
	}
}

// Outbound is what a link by which we send needs to know.
type Outbound struct {
	// Ready is called when messages can be sent after Send has returned false, and
	// when the peer has given credit for the first time. It must not block.
	Ready  func()
	Closed func() // the link has ended; what was sent and not settled has no outcome
	// Drain is called on its own goroutine when the peer asks to drain the link's credit. It must
	// return once the messages that were waiting have been sent, or when ctx ends. The remaining
	// credit is then given up, and Drained is called if it is not nil. If Drain is nil, no
	// messages ever wait.
	Drain   func(ctx context.Context)
	Drained func()
	// Capabilities are those of the desired ones that there are.
	Capabilities []codec.Symbol
	Properties   codec.Map
}

// Message is one that we send.
type Message struct {
	Payload []byte // as codec.Message.Append writes it; Send copies it
	Settled bool   // the peer needn't answer
	// Done is called once with the outcome, codec.None if the link ended before there
	// was one; nil: nobody wants to know.
	Done func(codec.State)
}
