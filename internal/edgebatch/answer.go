package edgebatch

import (
	"encoding/binary"
	"fmt"

	"github.com/gemello/gemello/internal/binread"
)

// Answer says that the hub's log has all messages of a batch, so that the gateway may delete them.
// The three numbers add up to the messages of the batch.
type Answer struct {
	ID       ID
	Appended int // messages that this attempt has appended
	Known    int // messages of a repeat that an earlier attempt had appended or refused
	Refused  int // messages that this attempt has sent to the hub's dead-letter topic
}

// Append appends the encoded answer to dst.
func (a Answer) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, version), uint64(a.ID))
	for _, n := range [...]int{a.Appended, a.Known, a.Refused} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// DecodeAnswer returns the answer in payload. It ignores what a later version may have added at the
// end. The error wraps ErrInvalid.
func DecodeAnswer(payload []byte) (Answer, error) {
	if len(payload) > 9 && payload[0] == version {
		r := binread.New(payload[9:])
		a := Answer{ID(binary.BigEndian.Uint64(payload[1:])), int(r.UpTo(MaxMessages)), int(r.UpTo(MaxMessages)), int(r.UpTo(MaxMessages))}
		if !r.Failed() {
			return a, nil
		}
	}
	return Answer{}, fmt.Errorf("the gateway cannot decode the hub's response to a message batch%.0w", ErrInvalid)
}
