package edgebatch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/klauspost/compress/flate"
)

const (
	version    = 1
	flagRepeat = 1
	// level needs a fraction of the memory of the levels above 6, or of a Zstandard encoder.
	level = 5
)

// Encoder encodes batches. The zero value is ready for use, and an Encoder is safe for concurrent
// use. The garbage collector frees its compressor of about 1 MB while no batches are encoded.
type Encoder struct{ compressors sync.Pool }

// sender is what the messages of one device or module have in common.
type sender struct{ device, module, generation, auth, model string }

// Append appends the encoded batch to dst. The error wraps ErrInvalid.
//
// The messages are written in columns, so that similar bytes are close to each other. The bodies
// are compressed straight from the messages, without an uncompressed copy of the batch.
func (e *Encoder) Append(dst []byte, b *Batch) ([]byte, error) {
	if err := b.check(); err != nil {
		return dst, err
	}
	head := appendColumns(nil, b.Messages)
	size := len(head)
	for i := range b.Messages {
		size += len(b.Messages[i].Body)
	}
	var flags byte
	if b.Repeat {
		flags = flagRepeat
	}
	dst = binary.BigEndian.AppendUint64(append(dst, version, flags), uint64(b.ID))
	dst = binary.BigEndian.AppendUint64(dst, uint64(b.Previous))
	out := bytes.NewBuffer(binary.AppendUvarint(dst, uint64(size)))
	if err := e.compress(out, head, b.Messages); err != nil {
		return nil, fmt.Errorf("cannot compress batch %s: %w", b.ID, err)
	}
	return out.Bytes(), nil
}

func (e *Encoder) compress(out *bytes.Buffer, head []byte, messages []Message) (err error) {
	w, _ := e.compressors.Get().(*flate.Writer)
	if w != nil {
		w.Reset(out)
	} else if w, err = flate.NewWriter(out, level); err != nil {
		return err
	}
	defer e.compressors.Put(w)
	if _, err := w.Write(head); err != nil {
		return err
	}
	for i := range messages {
		if _, err := w.Write(messages[i].Body); err != nil {
			return err
		}
	}
	return w.Close()
}

// appendColumns appends all that comes before the bodies.
func appendColumns(dst []byte, messages []Message) []byte {
	var senders []byte
	numbers, of := map[sender]int{}, make([]int, len(messages))
	for i := range messages {
		m := &messages[i]
		s := sender{m.Device, m.Module, m.Generation, m.Auth, m.Model}
		n, known := numbers[s]
		if !known {
			n = len(numbers)
			numbers[s] = n
			for _, text := range [...]string{s.device, s.module, s.generation, s.auth, s.model} {
				senders = append(binary.AppendUvarint(senders, uint64(len(text))), text...)
			}
		}
		of[i] = n
	}
	dst = binary.AppendUvarint(dst, uint64(len(messages)))
	dst = append(binary.AppendUvarint(dst, uint64(len(numbers))), senders...)
	var offset int64
	for i := range messages {
		dst = binary.AppendUvarint(dst, uint64(messages[i].Offset-offset))
		offset = messages[i].Offset
	}
	number := 0
	for _, n := range of { // devices tend to take turns, which makes the differences equal
		dst = binary.AppendVarint(dst, int64(n-number))
		number = n
	}
	for i := range messages {
		dst = binary.AppendUvarint(dst, uint64(len(messages[i].Bag)))
	}
	for i := range messages {
		dst = binary.AppendUvarint(dst, uint64(len(messages[i].Body)))
	}
	for i := range messages {
		dst = append(dst, messages[i].Bag...)
	}
	return dst
}
