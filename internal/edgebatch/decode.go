package edgebatch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/klauspost/compress/flate"

	"github.com/gemello/gemello/internal/binread"
)

// Header is the uncompressed beginning of an encoded batch.
type Header struct {
	ID, Previous ID
	Repeat       bool
	Size         int // of the messages after decompression, at most MaxBytes
}

// fixedHeader is the length of the version, the flags and the two IDs.
const fixedHeader = 18

// ReadHeader returns the header of an encoded batch without decompressing the batch. The error wraps
// ErrInvalid.
func ReadHeader(payload []byte) (Header, error) {
	h, _, err := readHeader(payload)
	return h, err
}

func readHeader(payload []byte) (h Header, compressed []byte, err error) {
	if len(payload) <= fixedHeader {
		return h, nil, fmt.Errorf("%w: the batch header is incomplete", ErrInvalid)
	}
	if payload[0] != version || payload[1]&^flagRepeat != 0 {
		return h, nil, fmt.Errorf("%w: this hub cannot read batch format version %d with flags %#x; upgrade the hub before its gateways", ErrInvalid, payload[0], payload[1])
	}
	size, n := binary.Uvarint(payload[fixedHeader:])
	if n <= 0 || size > MaxBytes {
		return h, nil, fmt.Errorf("%w: the messages in the batch have more than %d bytes", ErrInvalid, MaxBytes)
	}
	return Header{
		ID: ID(binary.BigEndian.Uint64(payload[2:])), Previous: ID(binary.BigEndian.Uint64(payload[10:])),
		Repeat: payload[1]&flagRepeat != 0, Size: int(size),
	}, payload[fixedHeader+n:], nil
}

// Decode returns the batch in payload, which shares no memory with payload. It checks the format and
// its limits, but not what the messages contain. The error wraps ErrInvalid.
func Decode(payload []byte) (*Batch, error) {
	h, compressed, err := readHeader(payload)
	if err != nil {
		return nil, err
	}
	raw, err := decompress(compressed, h.Size)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot decompress the batch (%d bytes): %w", ErrInvalid, h.Size, err)
	}

	r := binread.New(raw)
	b := &Batch{ID: h.ID, Previous: h.Previous, Repeat: h.Repeat, Messages: readMessages(&r)}
	if !r.Done() {
		return nil, fmt.Errorf("%w: the messages in the batch are malformed, or there are more than %d", ErrInvalid, MaxMessages)
	}
	if err := b.check(); err != nil {
		return nil, err
	}
	return b, nil
}

func decompress(compressed []byte, size int) ([]byte, error) {
	in := bytes.NewReader(compressed)
	r := flate.NewReader(in)
	raw := make([]byte, size+1)
	if _, err := io.ReadFull(r, raw[:size]); err != nil {
		return nil, err
	}
	if n, err := r.Read(raw[size:]); n > 0 || !errors.Is(err, io.EOF) || in.Len() > 0 {
		return nil, errors.New("the compressed batch does not end at its declared size")
	}
	return raw[:size], nil
}

// readMessages reads the columns of a batch.
func readMessages(r *binread.Reader) []Message {
	// A message takes four bytes or more, so what is allocated is in proportion to Header.Size.
	messages := make([]Message, r.UpTo(min(MaxMessages, int64(r.Len()/4))))
	senders := make([]sender, r.UpTo(int64(len(messages))))
	for i := range senders {
		senders[i] = sender{r.Text(), r.Text(), r.Text(), r.Text(), r.Text()}
	}

	var offset, number int64
	for i := range messages {
		offset += r.UpTo(math.MaxInt64 - offset)
		messages[i].Offset = offset
	}
	for i := range messages {
		zigzag := r.UpTo(2 * MaxMessages)
		if number += zigzag>>1 ^ -(zigzag & 1); number < 0 || number >= int64(len(senders)) {
			r.Fail()
			return nil
		}
		m, s := &messages[i], &senders[number]
		m.Device, m.Module, m.Generation, m.Auth, m.Model = s.device, s.module, s.generation, s.auth, s.model
	}

	lengths := make([]uint64, 2*len(messages))
	for i := range lengths {
		lengths[i] = uint64(r.UpTo(MaxBytes))
	}
	for i := range messages {
		messages[i].Bag = string(r.Take(lengths[i]))
	}
	for i := range messages {
		messages[i].Body = r.Take(lengths[len(messages)+i])
	}
	return messages
}
