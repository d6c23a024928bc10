package rawmqtt

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// Protocol levels. The functions of this package treat every level other than V5 as V311.
const (
	V311 = 4
	V5   = 5
)

// Packet types, which are the upper four bits of a packet's first byte.
const (
	TypeConnect    = 1
	TypeConnack    = 2
	TypePublish    = 3
	TypePuback     = 4
	TypeSubscribe  = 8
	TypeSuback     = 9
	TypePingreq    = 12
	TypePingresp   = 13
	TypeDisconnect = 14
)

// Flags of a PUBLISH.
const (
	QoS0   = 0x00
	Retain = 0x01
	QoS1   = 0x02
	Dup    = 0x08

	qosBits = 0x06
)

// Flags of a CONNECT.
const (
	WillQoS1    = 0x08
	HasPassword = 0x40 // sends the password even if it is empty

	cleanSession = 0x02
	hasWill      = 0x04
	hasUser      = 0x80
)

// Connect describes a CONNECT. The zero value asks for a clean session with MQTT 3.1.1.
type Connect struct {
	Protocol       string // "" is "MQTT"
	Level          byte   // 0 is V311
	ClientID       string
	User, Password string // each is left out if it is empty
	Persist        bool   // resume and keep the session
	KeepAlive      uint16 // in seconds
	Flags          byte   // added to the flags that follow from the other fields
	Properties     []byte

	WillTopic, WillBody string // without a topic, there is no will
	WillProperties      []byte
}

// Encode returns the packet.
func (c Connect) Encode() []byte {
	flags, payload := c.Flags, Text(c.ClientID)
	if !c.Persist {
		flags |= cleanSession
	}
	if c.WillTopic != "" {
		flags |= hasWill
		payload = slices.Concat(payload, propertiesAt(c.Level, c.WillProperties), Text(c.WillTopic), Text(c.WillBody))
	}
	if c.User != "" {
		flags |= hasUser
		payload = AppendText(payload, c.User)
	}
	if c.Password != "" || flags&HasPassword != 0 {
		flags |= HasPassword
		payload = AppendText(payload, c.Password)
	}
	header := append(Text(cmp.Or(c.Protocol, "MQTT")), cmp.Or(c.Level, V311), flags)
	return Frame(TypeConnect<<4, header, twoBytes(c.KeepAlive), propertiesAt(c.Level, c.Properties), payload)
}

// Publish describes a PUBLISH in either direction.
type Publish struct {
	Flags       byte
	ID          uint16 // not used with QoS 0
	Topic, Body string
	Properties  []byte
}

// QoS returns the quality of service in the flags.
func (p Publish) QoS() byte { return (p.Flags & qosBits) >> 1 }

// Encode returns the packet for a protocol level.
func (p Publish) Encode(level byte) []byte {
	var id []byte
	if p.QoS() > 0 {
		id = twoBytes(p.ID)
	}
	return Frame(TypePublish<<4|p.Flags, Text(p.Topic), id, propertiesAt(level, p.Properties), []byte(p.Body))
}

// Subscribe returns a SUBSCRIBE with the same options for every filter. The lowest two bits of the
// options are the QoS.
func Subscribe(level byte, id uint16, options byte, filters ...string) []byte {
	var list []byte
	for _, filter := range filters {
		list = append(AppendText(list, filter), options)
	}
	return Frame(TypeSubscribe<<4|QoS1, twoBytes(id), propertiesAt(level, nil), list)
}

// Puback returns the PUBACK for a packet ID.
func Puback(id uint16) []byte { return Frame(TypePuback<<4, twoBytes(id)) }

// Pingreq returns a PINGREQ.
func Pingreq() []byte { return Frame(TypePingreq << 4) }

// Disconnect returns a DISCONNECT without a reason code.
func Disconnect() []byte { return Frame(TypeDisconnect << 4) }

// Frame returns the packet that has the first byte, and the parts as its body.
func Frame(first byte, parts ...[]byte) []byte { return append([]byte{first}, Block(parts...)...) }

// Block joins the parts and puts their length in front, as MQTT does for properties.
func Block(parts ...[]byte) []byte {
	joined := slices.Concat(parts...)
	return append(binary.AppendUvarint(nil, uint64(len(joined))), joined...)
}

// Text returns a string as MQTT encodes it.
func Text(s string) []byte { return AppendText(nil, s) }

// AppendText appends a string as MQTT encodes it.
func AppendText(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

func twoBytes(n uint16) []byte { return binary.BigEndian.AppendUint16(nil, n) }

func propertiesAt(level byte, properties []byte) []byte {
	if level != V5 {
		return nil
	}
	return Block(properties)
}
