package rawmqtt

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const maxBodyBytes = 1 << 20

// ErrTooLarge means that a packet's header announces more than 1 MiB.
var ErrTooLarge = errors.New("the received MQTT packet is too large")

// Packet is a received packet.
type Packet struct {
	First byte   // the type and the flags
	Body  []byte // everything after the length
}

// Read returns the next packet. It reads no byte beyond that packet.
func Read(r io.Reader) (Packet, error) {
	in := &byteReader{Reader: r}
	first, err := in.ReadByte()
	if err != nil {
		return Packet{}, err
	}
	size, err := binary.ReadUvarint(in)
	if err != nil {
		return Packet{}, err
	}
	if size > maxBodyBytes {
		return Packet{}, fmt.Errorf("%w (%d bytes)", ErrTooLarge, size)
	}
	p := Packet{first, make([]byte, size)}
	_, err = io.ReadFull(r, p.Body)
	return p, err
}

type byteReader struct {
	io.Reader
	last [1]byte
}

func (r *byteReader) ReadByte() (byte, error) {
	_, err := io.ReadFull(r.Reader, r.last[:])
	return r.last[0], err
}

// ReadConnack reads the answer to a CONNECT. It returns the code, which is 0 if the client was
// accepted, and whether the server has resumed a session.
func ReadConnack(r io.Reader, level byte) (code byte, present bool, err error) {
	p, err := Read(r)
	if err != nil {
		return 0, false, err
	}
	if p.First != TypeConnack<<4 || len(p.Body) < 2 || level != V5 && len(p.Body) > 2 {
		return 0, false, p.isNot("CONNACK")
	}
	return p.Body[1], p.Body[0] == 1, nil
}

// Type returns the packet's type, such as [TypePublish].
func (p Packet) Type() byte { return p.First >> 4 }

// Publish decodes a PUBLISH.
func (p Packet) Publish(level byte) (Publish, error) {
	size, rest, ok := cutNumber(p.Body)
	if !ok || p.Type() != TypePublish || len(rest) < int(size) {
		return Publish{}, p.isNot("PUBLISH")
	}
	m := Publish{Flags: p.First & 0x0f, Topic: string(rest[:size])}
	if rest = rest[size:]; m.QoS() > 0 {
		m.ID, rest, ok = cutNumber(rest)
	}
	if ok && level == V5 {
		m.Properties, rest, ok = cutBlock(rest)
	}
	if !ok {
		return Publish{}, p.isNot("PUBLISH")
	}
	m.Body = string(rest)
	return m, nil
}

// Puback decodes a PUBACK. The reason code is 0 if the packet has none.
func (p Packet) Puback() (id uint16, code byte, err error) {
	id, rest, ok := cutNumber(p.Body)
	if !ok || p.Type() != TypePuback {
		return 0, 0, p.isNot("PUBACK")
	}
	if len(rest) > 0 {
		code = rest[0]
	}
	return id, code, nil
}

// Suback decodes a SUBACK, which has one code for each filter.
func (p Packet) Suback(level byte) (id uint16, codes []byte, err error) {
	id, codes, ok := cutNumber(p.Body)
	if ok && level == V5 {
		_, codes, ok = cutBlock(codes)
	}
	if !ok || p.Type() != TypeSuback {
		return 0, nil, p.isNot("SUBACK")
	}
	return id, codes, nil
}

func (p Packet) isNot(name string) error {
	return fmt.Errorf("expected a valid MQTT %s, but received the packet %x %.80q", name, p.First, p.Body)
}

func cutNumber(b []byte) (n uint16, rest []byte, ok bool) {
	if len(b) < 2 {
		return 0, nil, false
	}
	return binary.BigEndian.Uint16(b), b[2:], true
}

func cutBlock(b []byte) (block, rest []byte, ok bool) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return nil, nil, false
	}
	return b[n:][:size], b[n:][size:], true
}
