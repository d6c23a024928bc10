package codec

// Body is what a frame asks for: *Open, *Begin, *Attach, *Flow, *Transfer,
// *Disposition, *Detach, *End, *Close, or one of the SASL frames.
type Body interface {
	// Append writes the body behind a frame's header.
	Append(b []byte) []byte
}

// Open is the first frame of each side of a connection.
type Open struct {
	ContainerID         string
	Hostname            string
	MaxFrameSize        uint32
	ChannelMax          uint16
	IdleTimeout         uint32 // ms; 0: none
	OfferedCapabilities []Symbol
	DesiredCapabilities []Symbol
	Properties          Map
}

// Begin starts a session. RemoteChannel is -1 where the sender began it.
type Begin struct {
	RemoteChannel  int32
	NextOutgoingID uint32
	IncomingWindow uint32
	OutgoingWindow uint32
	HandleMax      uint32
	Properties     Map
}

// Modes of settlement.
const (
	SendUnsettled = 0
	SendSettled   = 1
	SendMixed     = 2
	ReceiveFirst  = 0
	ReceiveSecond = 1
)

// Attach begins a link, or answers one. Receiver is the role of who sends it.
type Attach struct {
	Name                 string
	Handle               uint32
	Receiver             bool
	SendSettleMode       uint8
	ReceiveSettleMode    uint8
	Source               *Source
	Target               *Target
	InitialDeliveryCount uint32
	MaxMessageSize       uint64 // 0: any
	OfferedCapabilities  []Symbol
	DesiredCapabilities  []Symbol
	Properties           Map
}

// Flow gives credit and tells how far a session is. Without a handle it is of the
// session alone.
type Flow struct {
	NextIncomingID *uint32
	IncomingWindow uint32
	NextOutgoingID uint32
	OutgoingWindow uint32
	Handle         *uint32
	DeliveryCount  uint32
	LinkCredit     uint32
	Available      uint32
	Drain          bool
	Echo           bool
}

// Transfer carries a message, or a part of one; Payload is what follows its body.
type Transfer struct {
	Handle        uint32
	DeliveryID    *uint32 // missing behind the first part
	DeliveryTag   []byte
	MessageFormat uint32
	Settled       bool
	More          bool
	Aborted       bool
	Payload       []byte
}

// Disposition says what became of the deliveries from First to Last.
type Disposition struct {
	Receiver bool // the role of who sends it
	First    uint32
	Last     uint32
	Settled  bool
	State    State
}

// Detach ends a link.
type Detach struct {
	Handle uint32
	Closed bool
	Error  *Error
}

// End ends a session.
type End struct{ Error *Error }

// Close ends a connection.
type Close struct{ Error *Error }

// Append implements Body.
func (o *Open) Append(b []byte) []byte {
	w := write(b, descOpen)
	w.put(AppendString(w.b, o.ContainerID), true)
	w.string(o.Hostname)
	w.uint(o.MaxFrameSize)
	w.ushort(o.ChannelMax)
	w.uint(o.IdleTimeout)
	w.null()
	w.null()
	w.symbols(o.OfferedCapabilities)
	w.symbols(o.DesiredCapabilities)
	w.pairs(o.Properties)
	return w.whole(10)
}

// Append implements Body.
func (s *Begin) Append(b []byte) []byte {
	w := write(b, descBegin)
	if s.RemoteChannel < 0 {
		w.null()
	} else {
		w.ushort(uint16(s.RemoteChannel))
	}
	w.uint(s.NextOutgoingID)
	w.uint(s.IncomingWindow)
	w.uint(s.OutgoingWindow)
	w.uint(s.HandleMax)
	return w.whole(8)
}

// Append implements Body.
func (a *Attach) Append(b []byte) []byte {
	w := write(b, descAttach)
	w.put(AppendString(w.b, a.Name), true)
	w.uint(a.Handle)
	w.bool(a.Receiver)
	w.ubyte(a.SendSettleMode)
	w.ubyte(a.ReceiveSettleMode)
	a.Source.write(&w)
	a.Target.write(&w)
	w.null()
	w.null()
	if a.Receiver {
		w.null()
	} else {
		w.uint(a.InitialDeliveryCount)
	}
	w.ulong(a.MaxMessageSize)
	w.symbols(a.OfferedCapabilities)
	w.symbols(a.DesiredCapabilities)
	w.pairs(a.Properties)
	return w.whole(14)
}

// Append implements Body.
func (l *Flow) Append(b []byte) []byte {
	w := write(b, descFlow)
	w.optional(l.NextIncomingID)
	w.uint(l.IncomingWindow)
	w.uint(l.NextOutgoingID)
	w.uint(l.OutgoingWindow)
	if l.Handle == nil {
		return w.whole(11)
	}
	w.uint(*l.Handle)
	w.uint(l.DeliveryCount)
	w.uint(l.LinkCredit)
	w.uint(l.Available)
	w.bool(l.Drain)
	w.bool(l.Echo)
	return w.whole(11)
}

// Append implements Body, with the payload.
func (t *Transfer) Append(b []byte) []byte {
	w := write(b, descTransfer)
	w.uint(t.Handle)
	w.optional(t.DeliveryID)
	w.binary(t.DeliveryTag)
	if t.DeliveryID == nil {
		w.null()
	} else {
		w.uint(t.MessageFormat)
	}
	w.bool(t.Settled)
	w.bool(t.More)
	w.null()
	w.null()
	w.null()
	w.bool(t.Aborted)
	return append(w.whole(11), t.Payload...)
}

// Append implements Body.
func (d *Disposition) Append(b []byte) []byte {
	w := write(b, descDisposition)
	w.put(AppendBool(w.b, d.Receiver), true)
	w.uint(d.First)
	w.uint(d.Last)
	w.bool(d.Settled)
	d.State.write(&w)
	return w.whole(6)
}

// Append implements Body.
func (d *Detach) Append(b []byte) []byte {
	w := write(b, descDetach)
	w.uint(d.Handle)
	w.bool(d.Closed)
	d.Error.write(&w)
	return w.whole(3)
}

// Append implements Body.
func (e *End) Append(b []byte) []byte { return appendError(b, descEnd, e.Error) }

// Append implements Body.
func (c *Close) Append(b []byte) []byte { return appendError(b, descClose, c.Error) }

func appendError(b []byte, descriptor byte, e *Error) []byte {
	w := write(b, descriptor)
	e.write(&w)
	return w.whole(1)
}
