package peers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// envelope is what travels on a link, one to a frame. In version 1 it is: the
// version, the kind and the flags in a byte each; the names of the addressee and of
// the sender, each after its length; epoch, seq, hearing, takenMessages, takenBytes
// and id as uvarints; partition and claim as varints; and the body up to the end.
// Beats end before the id.
type envelope struct {
	kind kind
	more bool // further pages of the body follow
	to   string
	from string

	epoch   uint64 // of the stream that it travels on, among all of the sender
	seq     uint64 // its number on that stream, from 1
	hearing uint64 // epoch of the addressee's stream that the sender hears; 0: none
	// What the sender has taken from that stream so far gives the addressee credit.
	takenMessages uint64
	takenBytes    uint64

	id uint64 // of the request
	Message
}

type kind byte

const (
	beat    kind = iota // no message: it says that the sender is there
	message             // wants no answer
	request
	answer
	refusal // the request was not handled
	failure // nobody knows whether it was; the body says why
	kinds
)

const envelopeVersion = 1

const flagMore = 1

func (e *envelope) append(b []byte) []byte {
	var flags byte
	if e.more {
		flags |= flagMore
	}
	b = append(b, envelopeVersion, byte(e.kind), flags)
	for _, s := range []string{e.to, e.from} {
		b = binary.AppendUvarint(b, uint64(len(s)))
		b = append(b, s...)
	}
	for _, n := range []uint64{e.epoch, e.seq, e.hearing, e.takenMessages, e.takenBytes} {
		b = binary.AppendUvarint(b, n)
	}
	if e.kind == beat {
		return b
	}
	b = binary.AppendUvarint(b, e.id)
	b = binary.AppendVarint(b, int64(e.Partition))
	b = binary.AppendVarint(b, e.Claim)
	return append(b, e.Body...)
}

// maxHead bounds an envelope without its body.
const maxHead = 3 + 2*(maxProcess+2) + 8*binary.MaxVarintLen64

// readEnvelope keeps the body where it is in b.
func readEnvelope(b []byte) (envelope, error) {
	r := reader{rest: b}
	var e envelope
	if v := r.byte(); r.err == nil && v != envelopeVersion {
		return e, fmt.Errorf("this build cannot read cluster messages of version %d; upgrade this node", v)
	}
	e.kind = kind(r.byte())
	if e.kind >= kinds {
		return e, fmt.Errorf("received a cluster message of unknown kind %d", e.kind)
	}
	e.more = r.byte()&flagMore != 0
	e.to, e.from = r.string(maxProcess), r.string(maxProcess)
	for _, n := range []*uint64{&e.epoch, &e.seq, &e.hearing, &e.takenMessages, &e.takenBytes} {
		*n = r.uvarint(math.MaxUint64)
	}
	if e.kind != beat {
		e.id = r.uvarint(math.MaxUint64)
		partition := r.varint()
		if partition < math.MinInt32 || partition > math.MaxInt32 {
			return e, fmt.Errorf("received a cluster message with the invalid partition number %d", partition)
		}
		e.Partition, e.Claim = int32(partition), r.varint()
		e.Body = r.rest
	}
	if r.err != nil {
		return e, fmt.Errorf("cannot decode a cluster message: %w", r.err)
	}
	if e.from == "" || e.to == "" || e.epoch == 0 || e.seq == 0 {
		return e, errors.New("received a cluster message without a sender, recipient or sequence number")
	}
	return e, nil
}
