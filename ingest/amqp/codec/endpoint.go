package codec

// Source is where messages of a link come from.
type Source struct {
	Address      string
	Filter       Map
	Capabilities []Symbol
}

// Target is where messages of a link go.
type Target struct {
	Address      string
	Capabilities []Symbol
}

// enter begins a described struct in place of a field; ok is false if there is none.
func (f *Fields) enter() (descriptor uint64, fields Fields, ok bool) {
	code := f.code()
	if code == codeNull {
		return 0, Fields{}, false
	}
	if code != codeDescribed {
		f.r.fail("expected an AMQP described list (a list with a type descriptor), found type 0x%02x", code)
		return 0, Fields{}, false
	}
	switch d := f.r.Value().(type) {
	case uint64:
		descriptor = d
	case Symbol:
		descriptor = names[d]
	}
	return descriptor, f.r.fields(), true
}

// address reads a string; other addresses, such as those of dynamic nodes, are none here.
func (f *Fields) address() string {
	text, _ := f.any().(string)
	return text
}

func readSource(f *Fields) *Source {
	d, s, ok := f.enter()
	if !ok {
		return nil
	}
	defer s.end()
	if d != descSource {
		return &Source{}
	}
	v := &Source{Address: s.address()}
	for range 6 { // durable, expiry, timeout, dynamic with its properties, distribution
		s.any()
	}
	v.Filter = s.pairs()
	s.any() // default outcome
	s.any() // outcomes
	v.Capabilities = s.symbols()
	return v
}

func readTarget(f *Fields) *Target {
	d, s, ok := f.enter()
	if !ok {
		return nil
	}
	defer s.end()
	if d != descTarget { // a coordinator of transactions, for one
		return &Target{}
	}
	v := &Target{Address: s.address()}
	for range 5 {
		s.any()
	}
	v.Capabilities = s.symbols()
	return v
}

func (s *Source) write(w *writer) {
	if s == nil {
		w.null()
		return
	}
	in := write(w.b, descSource)
	in.string(s.Address)
	for range 6 {
		in.null()
	}
	in.pairs(s.Filter)
	w.put(in.whole(11), true)
}

func (t *Target) write(w *writer) {
	if t == nil {
		w.null()
		return
	}
	in := write(w.b, descTarget)
	in.string(t.Address)
	w.put(in.whole(7), true)
}
