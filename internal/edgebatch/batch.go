package edgebatch

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
)

// Limits of a batch. The largest message that a device may send fits into a batch.
const (
	MaxMessages = 4096
	MaxBytes    = 1 << 20           // of the sum of Message.Size
	MaxPayload  = MaxBytes + 16<<10 // of an encoded batch, which may be incompressible
)

// ErrInvalid marks a batch or an answer that breaks the format or its limits.
var ErrInvalid = errors.New("invalid message batch from an edge gateway")

// Address returns the AMQP address of a gateway's links for batches and answers.
func Address(gateway string) string {
	return "/devices/" + url.PathEscape(gateway) + "/" + AddressSuffix
}

// AddressSuffix follows the gateway's ID in [Address].
const AddressSuffix = "messages/batches"

// ID identifies a batch. IDs are random rather than counted, so that a copy of a gateway's data
// directory does not use them again. Zero stands for no batch.
type ID uint64

// NewID returns a random ID that is not zero.
func NewID() ID {
	var b [8]byte
	for {
		_, _ = rand.Read(b[:]) // it never fails
		if id := ID(binary.BigEndian.Uint64(b[:])); id != 0 {
			return id
		}
	}
}

// String returns 16 hexadecimal digits.
func (id ID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// Batch has messages of one priority, in the order of their offsets.
//
// A repeat has the ID and the predecessor of the first attempt. It may leave messages out. The hub
// recognizes a message by its offset, device, module, bag and body together, so a message that
// differs in any of them is appended again.
type Batch struct {
	ID       ID
	Previous ID   // the batch that the gateway sent before, of any priority; zero for the first batch
	Repeat   bool // the batch may have been sent before
	Messages []Message
}

// Message is a message of a child, of the gateway itself, or of a module of either.
type Message struct {
	Offset         int64 // in the gateway's topic
	Device, Module string
	Generation     string // of the identity on the hub; the hub ignores it for the gateway's own modules
	Auth           string // scope and type of the sender's credential, such as "device;sas"
	Model          string
	Bag            string // canonical property bag, with $.ctime
	Body           []byte
}

// messageOverhead is at least what the offset, the sender's number and all lengths take before compression.
const messageOverhead = 48

// Size returns what the message counts towards [MaxBytes].
func (m *Message) Size() int {
	return messageOverhead + len(m.Device) + len(m.Module) + len(m.Generation) + len(m.Auth) + len(m.Model) + len(m.Bag) + len(m.Body)
}

// check returns an error if the batch breaks a rule of the format.
func (b *Batch) check() error {
	if b.ID == 0 || b.ID == b.Previous {
		return fmt.Errorf("%w: the batch ID must not be zero or the same as the ID of the previous batch", ErrInvalid)
	}
	if len(b.Messages) > MaxMessages {
		return fmt.Errorf("%w: the batch has %d messages; at most %d are allowed", ErrInvalid, len(b.Messages), MaxMessages)
	}
	size, last := 0, int64(-1)
	for i := range b.Messages {
		m := &b.Messages[i]
		if m.Offset <= last {
			return fmt.Errorf("%w: offset %d follows offset %d; offsets must increase", ErrInvalid, m.Offset, last)
		}
		last = m.Offset
		if size += m.Size(); size > MaxBytes {
			return fmt.Errorf("%w: the messages in the batch have more than %d bytes", ErrInvalid, MaxBytes)
		}
	}
	return nil
}
