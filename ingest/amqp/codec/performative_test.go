package codec

import (
	"reflect"
	"testing"
)

func number(n uint32) *uint32 { return &n }

// Each body comes back as it was written.
func TestBodiesComeBack(t *testing.T) {
	for _, b := range []Body{
		&Open{ContainerID: "c", Hostname: "hub", MaxFrameSize: 65536, ChannelMax: 9, IdleTimeout: 240_000, DesiredCapabilities: []Symbol{"a", "b"}, Properties: Map{{Symbol("p"), "v"}}},
		&Begin{RemoteChannel: 3, NextOutgoingID: 1, IncomingWindow: 2048, OutgoingWindow: 7, HandleMax: 255},
		&Attach{Name: "l", Handle: 2, Receiver: true, SendSettleMode: SendMixed, Source: &Source{Address: "a", Filter: Map{{Symbol("f"), &Described{Symbol("d"), "x"}}}}, Target: &Target{Address: "b"}, MaxMessageSize: 1 << 40, Properties: Map{{Symbol("p"), int64(1)}}},
		&Attach{Name: "refused", SendSettleMode: SendSettled, InitialDeliveryCount: 5, Target: &Target{}},
		&Flow{NextIncomingID: number(0), IncomingWindow: 10, NextOutgoingID: 4, OutgoingWindow: 5},
		&Flow{NextIncomingID: number(7), IncomingWindow: 10, Handle: number(0), DeliveryCount: 3, LinkCredit: 100, Drain: true, Echo: true},
		&Transfer{Handle: 1, DeliveryID: number(0), DeliveryTag: []byte{1}, MessageFormat: FormatBatch, Settled: true, More: true, Payload: []byte("payload")},
		&Transfer{Handle: 1, Aborted: true, Payload: []byte{}},
		&Disposition{Receiver: true, First: 1, Last: 9, Settled: true, State: State{Outcome: Accepted}},
		&Disposition{First: 1, Last: 1, State: State{Outcome: Rejected, Error: &Error{Condition: "c", Description: "d", Info: Map{{Symbol("i"), "j"}}}}},
		&Disposition{Receiver: true, State: State{Outcome: Modified, Failed: true, Undeliverable: true}},
		&Detach{Handle: 3, Closed: true, Error: &Error{Condition: "gone"}},
		&End{}, &Close{Error: &Error{Condition: "x"}},
		&SASLMechanisms{[]Symbol{"PLAIN"}}, &SASLInit{Mechanism: "PLAIN", Response: []byte("\x00u\x00p")}, &SASLOutcome{Code: SASLAuth},
		&SASLChallenge{[]byte{0x80, 1}}, &SASLResponse{[]byte{0}},
	} {
		got, err := ReadBody(b.Append(nil))
		if err != nil || !reflect.DeepEqual(got, b) {
			t.Errorf("%#v came back as %#v, %v", b, got, err)
		}
	}
}

// Clients for Python take each field by its place, without asking how many there are.
func TestBodiesHaveAllTheirFields(t *testing.T) {
	for body, fields := range map[Body]uint32{
		&Open{}: 10, &Begin{}: 8, &Attach{}: 14, &Flow{}: 11, &Transfer{}: 11, &Disposition{}: 6, &Detach{}: 3, &End{}: 1, &Close{}: 1,
	} {
		// A described list: three bytes for what it is, its type, its size and its count.
		if b := body.Append(nil); be.Uint32(b[8:]) != fields {
			t.Errorf("%T has %d fields, want %d", body, be.Uint32(b[8:]), fields)
		}
	}
}

// A peer may name descriptors, and leave out what has a default.
func TestDescriptorsMayBeNames(t *testing.T) {
	b := AppendSymbol([]byte{codeDescribed}, "amqp:open:list")
	b = append(b, codeList8, 4, 1, codeString8, 1, 'c')
	got, err := ReadBody(b)
	if want := (&Open{ContainerID: "c", MaxFrameSize: 1<<32 - 1, ChannelMax: 1<<16 - 1}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%#v, %v", got, err)
	}
}

func TestUnknownBodiesAreRefused(t *testing.T) {
	for _, b := range [][]byte{nil, {codeDescribed, codeSmallUlong, 0x99, codeList0}, {codeDescribed, codeSmallUlong, descFlow, codeNull}, {codeDescribed, codeSmallUlong, descFlow, codeList8, 3, 1, codeString8, 0}} {
		if body, err := ReadBody(b); err == nil {
			t.Errorf("%x is %#v", b, body)
		}
	}
}

// Whatever comes is refused or can be written again.
func FuzzReadBody(f *testing.F) {
	f.Add((&Attach{Name: "l", Source: &Source{Address: "a"}}).Append(nil))
	f.Add((&Transfer{DeliveryID: number(1), Payload: []byte("x")}).Append(nil))
	f.Add((&Disposition{State: State{Outcome: Rejected, Error: &Error{Condition: "c"}}}).Append(nil))
	f.Add((&Open{ContainerID: "c", Properties: Map{{"a", Array{Symbol("x")}}}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		body, err := ReadBody(b)
		if err != nil {
			return
		}
		if _, err := ReadBody(body.Append(nil)); err != nil {
			t.Fatalf("%#v can't be read again: %v", body, err)
		}
	})
}
