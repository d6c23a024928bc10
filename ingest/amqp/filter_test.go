package amqp

import (
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// A filter of any client is a place to begin or an error, never a place before the events.
func FuzzFilter(f *testing.F) {
	for _, text := range []string{
		"", "amqp.annotation.x-opt-offset > '-1'", "amqp.annotation.x-opt-offset > '@latest'", "amqp.annotation.x-opt-offset > '9223372036854775807'",
		"amqp.annotation.x-opt-sequence-number >= 7", "amqp.annotation.x-opt-enqueued-time > '1700000000000'", "amqp.annotation.x-opt-enqueuedtimeutc >= 0",
	} {
		s := codec.Source{Filter: codec.Map{{Key: codec.Symbol("f"), Value: &codec.Described{Descriptor: codec.Symbol(selectorName), Value: text}}}}
		a := codec.Attach{Name: "f", Receiver: true, Source: &s}
		f.Add(a.Append(nil), text)
	}
	f.Fuzz(func(t *testing.T, frame []byte, text string) {
		if body, err := codec.ReadBody(frame); err == nil {
			if a, ok := body.(*codec.Attach); ok && a.Source != nil {
				if p, err := startOf(a.Source); err == nil && min(p.offset, p.number) < 0 {
					t.Errorf("%x: %+v", frame, p)
				}
			}
		}
		for _, descriptor := range []any{codec.Symbol(selectorName), uint64(selectorCode)} {
			s := &codec.Source{Filter: codec.Map{{Key: codec.Symbol("f"), Value: &codec.Described{Descriptor: descriptor, Value: text}}}}
			p, err := startOf(s)
			if err == nil && min(p.offset, p.number) < 0 {
				t.Errorf("%q: %+v", text, p)
			}
			if text == "amqp.annotation.x-opt-offset > '9223372036854775807'" && err == nil && p.offset == 0 {
				t.Errorf("%q begins at the oldest event", text)
			}
		}
	})
}
