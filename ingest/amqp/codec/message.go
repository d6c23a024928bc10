package codec

// Descriptors of a message's sections.
const (
	descHeader                = 0x70
	descDeliveryAnnotations   = 0x71
	descMessageAnnotations    = 0x72
	descProperties            = 0x73
	descApplicationProperties = 0x74
	descData                  = 0x75
	descSequence              = 0x76
	descValue                 = 0x77
	descFooter                = 0x78
)

// Formats of messages. In a batch each data section holds a whole message.
const (
	FormatMessage = 0
	FormatBatch   = 0x80013700
)

// Message is an AMQP message by its sections. Its body is either Data, one entry a
// data section, or Value.
type Message struct {
	Durable       bool
	TTL           uint32 // ms; 0: none
	DeliveryCount uint32

	DeliveryAnnotations   Map
	Annotations           Map
	Properties            Properties
	ApplicationProperties Map
	Data                  [][]byte
	Value                 any
	HasValue              bool
}

// Properties are those that AMQP defines. Ids are a string, UUID, uint64 or []byte,
// nil if there is none.
type Properties struct {
	MessageID       any
	UserID          []byte
	To              string
	Subject         string
	ReplyTo         string
	CorrelationID   any
	ContentType     Symbol
	ContentEncoding Symbol
	Expiry          Timestamp // 0: none
	Creation        Timestamp // 0: none
	GroupID         string
}

// ReadMessage reads a whole message; its data share the memory of b.
func ReadMessage(b []byte) (*Message, error) {
	m := &Message{}
	return m, m.Read(b)
}

// Read is ReadMessage into a message that was used before, of which it keeps the memory
// of Data.
func (m *Message) Read(b []byte) error { return m.read(b, nil) }

// EachData calls visit with each data section of a message, such as the messages of a batch,
// and stops at the first error. Unlike Read it takes no memory for the sections.
func EachData(b []byte, visit func(data []byte) error) error { return new(Message).read(b, visit) }

// read reads all sections. Data sections go to visit, or into m.Data if visit is nil.
func (m *Message) read(b []byte, visit func([]byte) error) error {
	*m = Message{Data: m.Data[:0]}
	r := Reader{b: b}
	for values := 0; len(r.b) > 0 && r.err == nil; {
		r.read = 0 // the bound is for a section: a batch has one for each of its messages
		m.section(&r, r.descriptor())
		if values += r.read; values > len(b)+spareValues {
			r.fail("the AMQP message declares %d values, which is too many for its size of %d bytes", values, len(b))
		}
		if visit != nil && len(m.Data) > 0 && r.err == nil {
			r.err, m.Data = visit(m.Data[0]), m.Data[:0]
		}
	}
	return r.err
}

// spareValues is how many more values than bytes a message may have. Elements of an array of
// nulls or truth values take no bytes, so without this bound a small message could cost as much
// to decode as a large one, once for each of its sections.
const spareValues = 64

func (m *Message) section(r *Reader, descriptor uint64) {
	switch descriptor {
	case descHeader:
		f := r.fields()
		m.Durable = f.bool()
		f.any() // priority
		m.TTL = f.uint(0)
		f.any() // first acquirer
		m.DeliveryCount = f.uint(0)
		f.end()
	case descDeliveryAnnotations:
		m.DeliveryAnnotations = r.mapSection()
	case descMessageAnnotations:
		m.Annotations = r.mapSection()
	case descProperties:
		f := r.fields()
		m.Properties.read(&f)
		f.end()
	case descApplicationProperties:
		m.ApplicationProperties = r.mapSection()
	case descData:
		m.Data = append(m.Data, r.binary())
	case descValue:
		m.Value, m.HasValue = r.Value(), true
	case descSequence, descFooter:
		r.Value()
	default:
		r.fail("unknown message section descriptor 0x%02x", descriptor)
	}
}

func (r *Reader) mapSection() Map {
	switch m := r.Value().(type) {
	case Map:
		return m
	case nil:
		return nil
	default:
		r.fail("expected a map, found %T", m)
		return nil
	}
}

func (p *Properties) read(f *Fields) {
	p.MessageID, p.UserID, p.To, p.Subject, p.ReplyTo, p.CorrelationID = f.any(), f.bytes(), f.string(), f.string(), f.string(), f.any()
	p.ContentType, p.ContentEncoding = Symbol(f.bytes()), Symbol(f.bytes())
	p.Expiry, p.Creation, p.GroupID = f.time(), f.time(), f.string()
}

func (f *Fields) time() Timestamp {
	t, _ := f.any().(Timestamp)
	return t
}

// Body joins the data sections.
func (m *Message) Body() []byte {
	if len(m.Data) == 1 {
		return m.Data[0]
	}
	var all []byte
	for _, d := range m.Data {
		all = append(all, d...)
	}
	return all
}

// Append writes the sections that hold something, and a data section if there is
// no body at all.
func (m *Message) Append(b []byte) []byte {
	if m.Durable || m.TTL > 0 || m.DeliveryCount > 0 {
		w := write(b, descHeader)
		w.bool(m.Durable)
		w.null()
		if m.TTL > 0 {
			w.uint(m.TTL)
		} else {
			w.null()
		}
		w.null()
		w.uint(m.DeliveryCount)
		b = w.done()
	}
	b = appendMap(b, descDeliveryAnnotations, m.DeliveryAnnotations)
	b = appendMap(b, descMessageAnnotations, m.Annotations)
	b = m.Properties.Append(b)
	b = appendMap(b, descApplicationProperties, m.ApplicationProperties)
	if m.HasValue {
		return Append(append(b, codeDescribed, codeSmallUlong, descValue), m.Value)
	}
	if len(m.Data) == 0 {
		return AppendData(b, nil)
	}
	for _, d := range m.Data {
		b = AppendData(b, d)
	}
	return b
}

// AppendDeliveryAnnotations writes the section of delivery annotations, which come before all that
// a message has whoever gets it.
func AppendDeliveryAnnotations(b []byte, m Map) []byte {
	return appendMap(b, descDeliveryAnnotations, m)
}

// AppendData writes a data section.
func AppendData(b, data []byte) []byte {
	return AppendBinary(append(b, codeDescribed, codeSmallUlong, descData), data)
}

func appendMap(b []byte, descriptor byte, m Map) []byte {
	if len(m) == 0 {
		return b
	}
	return Append(append(b, codeDescribed, codeSmallUlong, descriptor), m)
}

// Append writes the section of properties, nothing if there are none.
func (p *Properties) Append(b []byte) []byte {
	w := write(b, descProperties)
	w.any(p.MessageID)
	w.binary(p.UserID)
	w.string(p.To)
	w.string(p.Subject)
	w.string(p.ReplyTo)
	w.any(p.CorrelationID)
	w.symbol(p.ContentType)
	w.symbol(p.ContentEncoding)
	w.time(p.Expiry)
	w.time(p.Creation)
	w.string(p.GroupID)
	if w.full == 0 {
		return b
	}
	return w.done()
}

func (w *writer) time(t Timestamp) {
	if t == 0 {
		w.null()
		return
	}
	w.any(t)
}
