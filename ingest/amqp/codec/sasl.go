package codec

// SASLMechanisms offers ways to sign in.
type SASLMechanisms struct{ Mechanisms []Symbol }

// SASLInit chooses one.
type SASLInit struct {
	Mechanism Symbol
	Response  []byte
	Hostname  string
}

// SASLChallenge asks the client for more.
type SASLChallenge struct{ Challenge []byte }

// SASLResponse answers a challenge.
type SASLResponse struct{ Response []byte }

// SASLOutcome ends the exchange; Code is one of those below.
type SASLOutcome struct{ Code uint8 }

// Outcomes of a sign-in.
const (
	SASLOK        = 0
	SASLAuth      = 1 // refused
	SASLTransient = 4 // a fault of ours that will pass
)

func readSASL(descriptor uint64, f *Fields) Body {
	switch descriptor {
	case descSASLMechanisms:
		return &SASLMechanisms{f.symbols()}
	case descSASLInit:
		return &SASLInit{Symbol(f.bytes()), f.bytes(), f.string()}
	case descSASLChallenge:
		return &SASLChallenge{f.bytes()}
	case descSASLResponse:
		return &SASLResponse{f.bytes()}
	case descSASLOutcome:
		return &SASLOutcome{uint8(f.uint(0))}
	}
	return nil
}

// Append implements Body.
func (m *SASLMechanisms) Append(b []byte) []byte {
	w := write(b, descSASLMechanisms)
	w.symbols(m.Mechanisms)
	return w.done()
}

// Append implements Body.
func (i *SASLInit) Append(b []byte) []byte {
	w := write(b, descSASLInit)
	w.symbol(i.Mechanism)
	w.binary(i.Response)
	w.string(i.Hostname)
	return w.done()
}

// Append implements Body.
func (c *SASLChallenge) Append(b []byte) []byte {
	w := write(b, descSASLChallenge)
	w.binary(c.Challenge)
	return w.done()
}

// Append implements Body.
func (r *SASLResponse) Append(b []byte) []byte {
	w := write(b, descSASLResponse)
	w.binary(r.Response)
	return w.done()
}

// Append implements Body.
func (o *SASLOutcome) Append(b []byte) []byte {
	w := write(b, descSASLOutcome)
	w.ubyte(o.Code)
	return w.done()
}
