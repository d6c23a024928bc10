package codec

// Decoder reads the bodies of frames. Nearly all frames are transfers, which it reads without an
// allocation: a *Transfer that it returns holds until its next call.
type Decoder struct {
	transfer   Transfer
	deliveryID uint32
}

// ReadBody reads the body of a frame, which is the caller's to keep.
func ReadBody(b []byte) (Body, error) { return new(Decoder).ReadBody(b) }

// ReadBody reads the body of a frame.
func (d *Decoder) ReadBody(b []byte) (Body, error) {
	r := Reader{b: b}
	descriptor := r.descriptor()
	if descriptor == descTransfer {
		d.readTransfer(&r)
		return &d.transfer, r.err
	}
	f := r.fields()
	body := readBody(descriptor, &f)
	f.end()
	if r.read > len(b)+spareValues { // a frame that waits in a queue is counted by its encoded size
		r.fail("the AMQP frame declares %d values, which is too many for its size of %d bytes", r.read, len(b))
	}
	if r.err == nil && body == nil {
		r.fail("unknown AMQP frame descriptor 0x%02x", descriptor)
	}
	return body, r.err
}

func readBody(descriptor uint64, f *Fields) Body {
	switch descriptor {
	case descFlow:
		return readFlow(f)
	case descDisposition:
		d := &Disposition{Receiver: f.bool(), First: f.uint(0)}
		d.Last, d.Settled, d.State = f.uint(d.First), f.bool(), readState(f)
		return d
	case descAttach:
		return readAttach(f)
	case descDetach:
		return &Detach{Handle: f.uint(0), Closed: f.bool(), Error: readError(f)}
	case descOpen:
		o := &Open{ContainerID: f.string(), Hostname: f.string(), MaxFrameSize: f.uint(1<<32 - 1), ChannelMax: uint16(f.uint(1<<16 - 1)), IdleTimeout: f.uint(0)}
		f.any() // locales
		f.any()
		o.OfferedCapabilities, o.DesiredCapabilities, o.Properties = f.symbols(), f.symbols(), f.pairs()
		return o
	case descBegin:
		b := &Begin{RemoteChannel: int32(uint16(f.uint(0))), NextOutgoingID: f.uint(0), IncomingWindow: f.uint(0), OutgoingWindow: f.uint(0), HandleMax: f.uint(1<<32 - 1)}
		f.any()
		f.any()
		b.Properties = f.pairs()
		return b
	case descEnd:
		return &End{readError(f)}
	case descClose:
		return &Close{readError(f)}
	}
	return readSASL(descriptor, f)
}

func readAttach(f *Fields) *Attach {
	a := &Attach{Name: f.string(), Handle: f.uint(0), Receiver: f.bool(), SendSettleMode: uint8(f.uint(SendMixed)), ReceiveSettleMode: uint8(f.uint(ReceiveFirst))}
	a.Source, a.Target = readSource(f), readTarget(f)
	f.any() // what is unsettled: links begin anew here
	f.any()
	a.InitialDeliveryCount, a.MaxMessageSize = f.uint(0), f.number(0)
	a.OfferedCapabilities, a.DesiredCapabilities, a.Properties = f.symbols(), f.symbols(), f.pairs()
	return a
}

func readFlow(f *Fields) *Flow {
	return &Flow{
		NextIncomingID: f.optional(new(uint32)), IncomingWindow: f.uint(0), NextOutgoingID: f.uint(0), OutgoingWindow: f.uint(0),
		Handle: f.optional(new(uint32)), DeliveryCount: f.uint(0), LinkCredit: f.uint(0), Available: f.uint(0), Drain: f.bool(), Echo: f.bool(),
	}
}

func (d *Decoder) readTransfer(r *Reader) {
	t, f := &d.transfer, r.fields()
	t.Handle, t.DeliveryID, t.DeliveryTag = f.uint(0), f.optional(&d.deliveryID), f.bytes()
	t.MessageFormat, t.Settled, t.More = f.uint(0), f.bool(), f.bool()
	f.any() // settle mode
	f.any() // state
	f.any() // resume
	t.Aborted = f.bool()
	f.end()
	t.Payload = r.Rest()
}
