package devices

import (
	"encoding/binary"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/windows"
)

// message is one message on its way through the routes. Its strings refer to
// the record that it came in and to arena, so it lives no longer than those.
type message struct {
	source   int // place in sources
	category string
	deviceID string
	moduleID string
	auth     string // "scope;type"
	// generation and model are those of the session.
	generation, model string
	arrival           windows.Tick
	offset            int64 // in the device log
	body              []byte
	bag               string // of telemetry: the properties as the device log has them
	props             []property
	size              int // as azure-iot-wire 2.6 counts it
	arena             []byte
}

// property is a system property, whose name has a code, or another, whose name
// has one when the hub itself sends it.
type property struct {
	code  byte
	name  string
	value string
}

// application returns the name of an application property.
func (p *property) application() (name string, ok bool) {
	if p.code >= partition.HeaderEventSchema {
		return partition.HeaderNames[p.code], true
	}
	return p.name, p.code == 0
}

// categories are the values of iothub-message-source by place in sources.
var categories = [...]string{
	"Telemetry", "twinChangeEvents", "deviceLifecycleEvents", "deviceJobLifecycleEvents",
	"digitalTwinChangeEvents", "deviceConnectionStateEvents",
}

// MaxMessage bounds a message with its enrichments, in bytes as azure-iot-wire
// 2.6 counts them.
const MaxMessage = 256 << 10

// readBag decodes a canonical property bag (azure-iot-wire 2.3) into props and
// counts what it adds to the message's size.
func (m *message) readBag(bag string) {
	m.bag, m.props = bag, m.props[:0]
	m.size = len(m.body)
	if bag == "" {
		return
	}
	if cap(m.arena) < len(bag) {
		m.arena = make([]byte, 0, 2*len(bag))
	}
	m.arena = m.arena[:0]
	for bag != "" {
		var pair string
		pair, bag, _ = strings.Cut(bag, "&")
		if pair == "" {
			continue
		}
		key, value, _ := strings.Cut(pair, "=")
		key, value = m.unescape(key), m.unescape(value)
		m.size += len(value)
		if code, ok := systemCode(key); !ok {
			m.size += len(key)
			m.props = append(m.props, property{name: key, value: value})
		} else if code > 0 {
			m.props = append(m.props, property{code: code, value: value})
		}
	}
}

// unescape decodes percent-encoding; what is no escape stays as it is.
func (m *message) unescape(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	from := len(m.arena)
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if hi, lo := device.HexDigit(s[i+1]), device.HexDigit(s[i+2]); hi >= 0 && lo >= 0 {
				m.arena = append(m.arena, byte(hi<<4|lo))
				i += 2
				continue
			}
		}
		m.arena = append(m.arena, s[i])
	}
	return partition.Text(m.arena[from:])
}

// systemCode returns the code of a bag's key that stands for a system property;
// 0 for one that is not passed on: who the device is says its session alone. ok
// is false for an application property.
func systemCode(key string) (code byte, ok bool) {
	if !strings.HasPrefix(key, "$.") {
		return 0, false
	}
	switch key[2:] {
	case "mid":
		return partition.HeaderMessageID, true
	case "cid":
		return partition.HeaderCorrelationID, true
	case "uid":
		return partition.HeaderUserID, true
	case "to":
		return partition.HeaderTo, true
	case "exp":
		return partition.HeaderExpiry, true
	case "ct":
		return partition.HeaderContentType, true
	case "ce":
		return partition.HeaderContentEncoding, true
	case "ctime":
		return partition.HeaderCreated, true
	case "on":
		return partition.HeaderOutput, true
	case "sub":
		return partition.HeaderSubject, true
	case "ifid":
		return partition.HeaderInterface, true
	case "schema":
		return partition.HeaderSchema, true
	case "diagid":
		return partition.HeaderDiagnosticID, true
	case "diagctx":
		return partition.HeaderDiagnosticContext, true
	}
	return 0, true
}

// system returns the value of a system property, "" for none.
func (m *message) system(code byte) string {
	for i := range m.props {
		if m.props[i].code == code {
			return m.props[i].value
		}
	}
	return ""
}

// property is the Property of a query.Message.
func (m *message) property(name string) (string, bool) {
	for i := range m.props {
		if known, ok := m.props[i].application(); ok && strings.EqualFold(known, name) {
			return m.props[i].value, true
		}
	}
	return "", false
}

// json returns the body as a JSON text in UTF-8, "" where the content type and
// encoding don't say that it is (azure-iot-wire 9.2). The type's charset stands in
// for an encoding that is not given, as in the example of Azure's page on MQTT.
func (m *message) json() string {
	kind, parameters, _ := strings.Cut(m.system(partition.HeaderContentType), ";")
	if !strings.EqualFold(strings.TrimSpace(kind), "application/json") {
		return ""
	}
	encoding := strings.TrimSpace(m.system(partition.HeaderContentEncoding))
	if encoding == "" {
		encoding = charset(parameters)
	}
	switch {
	case strings.EqualFold(encoding, "utf-8"):
		return device.JSONText(partition.Text(m.body))
	case strings.EqualFold(encoding, "utf-16"):
		return ofUTF16(m.body)
	case strings.EqualFold(encoding, "utf-32"):
		return ofUTF32(m.body)
	}
	return ""
}

// charset returns that parameter of a content type, "" where it has none.
func charset(parameters string) string {
	for parameters != "" {
		var p string
		p, parameters, _ = strings.Cut(parameters, ";")
		if name, value, _ := strings.Cut(p, "="); strings.EqualFold(strings.TrimSpace(name), "charset") {
			return strings.Trim(strings.TrimSpace(value), `"`)
		}
	}
	return ""
}

// ofUTF16 decodes little-endian text, as .NET's utf-16 is, or what a byte order
// mark says.
func ofUTF16(b []byte) string {
	var order binary.ByteOrder = binary.LittleEndian
	if len(b) >= 2 && b[0] == 0xfe && b[1] == 0xff {
		order = binary.BigEndian
	}
	units := make([]uint16, 0, len(b)/2)
	for ; len(b) >= 2; b = b[2:] {
		units = append(units, order.Uint16(b))
	}
	return device.JSONText(string(utf16.Decode(units)))
}

func ofUTF32(b []byte) string {
	var order binary.ByteOrder = binary.LittleEndian
	if len(b) >= 4 && b[0] == 0 && b[1] == 0 && b[2] == 0xfe && b[3] == 0xff {
		order = binary.BigEndian
	}
	var s strings.Builder
	for ; len(b) >= 4; b = b[4:] {
		s.WriteRune(rune(order.Uint32(b)))
	}
	return device.JSONText(s.String())
}

// appendHeaders appends the message's headers as azure-iot-wire 9.4 names them:
// annotations, then properties. Application properties that an enrichment in
// without replaces are left out.
func (m *message) appendHeaders(dst []byte, auth *authTexts, without []twinhistory.Enrichment) []byte {
	dst = partition.AppendCoded(dst, partition.HeaderDeviceID, m.deviceID)
	if m.moduleID != "" {
		dst = partition.AppendCoded(dst, partition.HeaderModuleID, m.moduleID)
	}
	if m.auth != "" {
		dst = partition.AppendCoded(dst, partition.HeaderAuthMethod, auth.of(m.auth))
	}
	if m.generation != "" {
		dst = partition.AppendCoded(dst, partition.HeaderGeneration, m.generation)
	}
	var digits [20]byte
	dst = partition.AppendCoded(dst, partition.HeaderEnqueued, partition.Text(strconv.AppendInt(digits[:0], m.arrival.Time().UnixMilli(), 10)))
	dst = partition.AppendCoded(dst, partition.HeaderSource, m.category)
	if m.model != "" {
		dst = partition.AppendCoded(dst, partition.HeaderModel, m.model)
	}
	for i := range m.props {
		p := &m.props[i]
		name, application := p.application()
		switch {
		case application && replaced(name, without):
		case application && ownName(name) && m.named(name) == 1:
			// Readers know such a property by either name: as it was sent, or with the prefix.
			dst = append(partition.OpenHeader(dst, name, len(p.value)), p.value...)
			dst = appendProperty(dst, name, p.value)
		case p.code > 0:
			dst = partition.AppendCoded(dst, p.code, p.value)
		default:
			dst = appendProperty(dst, name, p.value)
		}
	}
	return dst
}

func replaced(name string, by []twinhistory.Enrichment) bool {
	for i := range by {
		if strings.EqualFold(by[i].Key, name) {
			return true
		}
	}
	return false
}

// ownName reports whether an application property may have the name of this
// header: devices set it as they like, so there is nothing to pretend.
func ownName(name string) bool {
	for _, code := range [...]byte{partition.HeaderCreated, partition.HeaderInterface, partition.HeaderSubject} {
		if len(name) == len(partition.HeaderNames[code]) && strings.EqualFold(name, partition.HeaderNames[code]) {
			return true
		}
	}
	return false
}

// named counts the properties with a name, system properties as well.
func (m *message) named(name string) int {
	n := 0
	for i := range m.props {
		own := m.props[i].name
		if m.props[i].code > 0 {
			own = partition.HeaderNames[m.props[i].code]
		}
		if strings.EqualFold(own, name) {
			n++
		}
	}
	return n
}

// propertyPrefix goes before names of application properties that would pass
// for an annotation or system property: no device can pretend to be another.
const propertyPrefix = "app:"

func appendProperty(dst []byte, name, value string) []byte {
	if reservedHeader(name) {
		name = propertyPrefix + name
	}
	dst = partition.OpenHeader(dst, name, len(value))
	return append(dst, value...)
}

func reservedHeader(name string) bool {
	for _, prefix := range [...]string{"iothub-connection-", "x-opt-", "gemello-", propertyPrefix} {
		if len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix) {
			return true
		}
	}
	for _, reserved := range partition.ReservedNames {
		if len(name) == len(reserved) && strings.EqualFold(name, reserved) {
			return true
		}
	}
	return false
}

// authTexts are the values of iothub-connection-auth-method by the credential's
// scope and type; there are only a few.
type authTexts struct{ known []authText }

type authText struct{ auth, text string }

// maxAuthTexts bounds what is remembered of foreign bytes.
const maxAuthTexts = 16

func (a *authTexts) of(auth string) string {
	for i := range a.known {
		if a.known[i].auth == auth {
			return a.known[i].text
		}
	}
	t := logrecord.AuthMethod(auth)
	if len(a.known) < maxAuthTexts {
		a.known = append(a.known, authText{strings.Clone(auth), t})
	}
	return t
}
