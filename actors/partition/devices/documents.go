package devices

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// Keys of a devices core's store (docs/internals/formats/store.md): stage 1 is the devices
// core, kind 'd' a document by its key (device.Ref.Key), kind 'm' the counts.
var countsKey = []byte{0, 1, 'm', 'c'}

func deviceKey(key string) []byte { return append([]byte{0, 1, 'd'}, key...) }

// documents are the decoded documents of a partition: those changed since the
// last save, and a bounded cache of clean ones in two generations. What the
// cache holds is not observable.
type documents struct {
	state   windows.State
	limit   int
	changed map[string]*Device // nil: deleted
	young   map[string]*Device // nil: known to be absent
	old     map[string]*Device
	order   changedOrder // the ids of changed
	// fresh are the keys put since the indexes' overlays were brought up to date,
	// some of them repeatedly, while noting.
	fresh  []string
	noting bool

	activity *activityTable // has newer times than the stored documents
}

func newDocuments(state windows.State, limit int) documents {
	return documents{
		state: state, limit: limit,
		changed: map[string]*Device{}, young: map[string]*Device{}, old: map[string]*Device{},
	}
}

// get returns the document, or nil when there is none. The caller must not
// change it; change a copy and put that.
func (c *documents) get(id string) (*Device, error) {
	if doc, ok := c.changed[id]; ok {
		return doc, nil
	}
	if doc, ok := c.young[id]; ok {
		return doc, nil
	}
	doc, ok := c.old[id]
	if !ok {
		v, err := c.state.Get(deviceKey(id))
		if err != nil {
			return nil, err
		}
		if v != nil {
			if doc, err = decodeDevice(v); err != nil {
				return nil, fmt.Errorf("cannot read stored device %q: %w", id, err)
			}
			c.activity.update(id, &doc.Presence.LastActivity)
		}
	}
	c.remember(id, doc)
	return doc, nil
}

// find is get by a key that is not kept.
func (c *documents) find(key string) (*Device, error) {
	if doc, ok := c.changed[key]; ok {
		return doc, nil
	}
	if doc, ok := c.young[key]; ok {
		return doc, nil
	}
	return c.get(strings.Clone(key))
}

func (c *documents) remember(id string, doc *Device) {
	if len(c.young) >= c.limit/2 {
		c.young, c.old = map[string]*Device{}, c.young
	}
	c.young[id] = doc
}

func (c *documents) put(id string, doc *Device) {
	if _, ok := c.changed[id]; !ok {
		c.order.add(id)
	}
	c.changed[id] = doc
	c.note(id)
}

// setActivity gives a document a new last activity if the document is decoded. It does not keep the key.
func (c *documents) setActivity(key string, last windows.Tick) {
	for _, decoded := range [...]map[string]*Device{c.changed, c.young, c.old} {
		if doc := decoded[key]; doc != nil {
			n := *doc
			n.Presence.LastActivity = last.Time()
			decoded[strings.Clone(key)] = &n
			return // this version hides the others until they are replaced
		}
	}
}

// peek returns a changed document.
func (c *documents) peek(id string) *Device { return c.changed[id] }

func (c *documents) dirty() []string { return slices.Collect(maps.Keys(c.changed)) }

// saved moves the changed documents to the clean cache.
func (c *documents) saved() {
	for id, doc := range c.changed {
		delete(c.old, id)
		c.remember(id, doc)
	}
	c.changed = map[string]*Device{}
	c.order = changedOrder{}
}

// Device is what a partition keeps of one device or module.
type Device struct {
	device.Document
	Session string // id of the current session; empty while disconnected
	// Persistent is what of its session outlives the connection, nil if nothing. It
	// is never changed in place.
	Persistent *device.PersistentSession
	Modules    []string // module ids of a device, sorted; never changed in place
	Queue      device.CommandQueue
	// Configured is what configurations have made of the entity, as JSON; "" for
	// nothing.
	Configured string

	// latest are the latest values as of the last time that the document was stored. Read the current
	// values with activityTable.latest. The bytes are never changed in place.
	latest latest.Values
}

// appendDevice encodes a device (docs/internals/formats/device-state.md): version, identity
// and twin with their lengths, presence, latest values, sessions, module ids, the queue's heads.
func appendDevice(dst []byte, d *Device) ([]byte, error) {
	version := byte(deviceFormat)
	if len(d.latest) > 0 {
		version = deviceWithLatest
	}
	dst = append(dst, version)
	for _, part := range []interface {
		AppendBinary([]byte) ([]byte, error)
	}{&d.Identity, &d.Twin} {
		from := len(dst)
		var err error
		if dst, err = part.AppendBinary(dst); err != nil {
			return nil, err
		}
		dst = insertLength(dst, from)
	}
	connected := byte(0)
	if d.Presence.Connected {
		connected = 1
	}
	dst = append(dst, connected)
	for _, t := range [...]time.Time{d.Presence.Updated, d.Presence.LastActivity} {
		tick := windows.Unset
		if !t.IsZero() {
			tick = windows.TickOf(t)
		}
		dst = binary.AppendVarint(dst, int64(tick))
	}
	if version == deviceWithLatest {
		dst = append(binary.AppendUvarint(dst, uint64(len(d.latest))), d.latest...)
	}
	dst = binary.AppendUvarint(dst, uint64(len(d.Session)))
	dst = append(dst, d.Session...)
	dst = appendSession(dst, d.Persistent)
	dst = binary.AppendUvarint(dst, uint64(len(d.Modules)))
	for _, m := range d.Modules {
		dst = binary.AppendUvarint(dst, uint64(len(m)))
		dst = append(dst, m...)
	}
	dst = binary.AppendUvarint(dst, uint64(len(d.Configured)))
	dst = append(dst, d.Configured...)
	return d.Queue.AppendBinary(dst)
}

// insertLength puts the length of what lies from from on before it.
func insertLength(b []byte, from int) []byte {
	var length [binary.MaxVarintLen64]byte
	n := binary.PutUvarint(length[:], uint64(len(b)-from))
	b = append(b, length[:n]...)
	copy(b[from+n:], b[from:len(b)-n])
	copy(b[from:], length[:n])
	return b
}

// Versions of a stored device.
const (
	deviceWithLatest      = 5 // only for a device that has latest values
	deviceFormat          = 4
	deviceWithoutSessions = 3 // of before sessions outlived the node
)

// storedDevice is a stored device in its parts: the two documents as they
// encode themselves, what is known of its connection, and all behind that.
type storedDevice struct {
	version        byte
	identity, twin []byte
	presence       device.Presence // without Queued
	latest         latest.Values
	rest           []byte
}

// split finds the parts without reading what is in them.
func (s *storedDevice) split(b []byte) error {
	if len(b) == 0 || b[0] < deviceWithoutSessions || b[0] > deviceWithLatest {
		return fmt.Errorf("%w: a stored device has an unknown format version", partition.ErrCorrupt)
	}
	s.version, b = b[0], b[1:]
	for _, part := range [...]*[]byte{&s.identity, &s.twin} {
		var ok bool
		if *part, b, ok = cutBytes(b); !ok {
			return fmt.Errorf("%w: a stored device is truncated", partition.ErrCorrupt)
		}
	}
	if len(b) == 0 || b[0] > 1 {
		return fmt.Errorf("%w: cannot decode the connection status of a stored device", partition.ErrCorrupt)
	}
	s.presence = device.Presence{Connected: b[0] == 1}
	b = b[1:]
	for _, t := range [...]*time.Time{&s.presence.Updated, &s.presence.LastActivity} {
		v, n := binary.Varint(b)
		if !shortest(b, n) {
			return fmt.Errorf("%w: cannot decode the connection status of a stored device", partition.ErrCorrupt)
		}
		b = b[n:]
		var ok bool
		if *t, ok = timeOrNone(v); !ok {
			return fmt.Errorf("%w: cannot decode the connection status of a stored device", partition.ErrCorrupt)
		}
	}
	if s.latest = nil; s.version == deviceWithLatest {
		var ok bool
		if s.latest, b, ok = cutBytes(b); !ok || len(s.latest) == 0 || !s.latest.Valid() {
			return fmt.Errorf("%w: cannot decode the latest values of a stored device", partition.ErrCorrupt)
		}
	}
	s.rest = b
	return nil
}

// timeOrNone returns the time that a stored number stands for, with windows.Unset for
// the zero one. ok is false for numbers that are never stored.
func timeOrNone(v int64) (t time.Time, ok bool) {
	tick := windows.Tick(v)
	if tick == windows.Unset {
		return t, true
	}
	return tick.Time(), tick > windows.MinTick && tick <= windows.MaxTick
}

// cutBytes takes a text with its length off the front.
func cutBytes(b []byte) (part, rest []byte, ok bool) {
	l, n := binary.Uvarint(b)
	if !shortest(b, n) || l > uint64(len(b)-n) {
		return nil, nil, false
	}
	return b[n : n+int(l)], b[n+int(l):], true
}

func decodeDevice(b []byte) (*Device, error) {
	var s storedDevice
	if err := s.split(b); err != nil {
		return nil, err
	}
	d := &Device{}
	if err := d.Identity.UnmarshalBinary(s.identity); err != nil {
		return nil, err
	}
	if err := d.Twin.UnmarshalBinary(s.twin); err != nil {
		return nil, err
	}
	d.Presence, d.latest = s.presence, slices.Clone(s.latest)
	var err error
	if d.Session, d.Persistent, b, err = s.sessions(); err != nil {
		return nil, err
	}
	count, n := binary.Uvarint(b)
	if !shortest(b, n) || count > device.MaxModules {
		return nil, fmt.Errorf("%w: cannot decode the module list of a stored device", partition.ErrCorrupt)
	}
	b = b[n:]
	for i := range count {
		var m []byte
		var ok bool
		if m, b, ok = cutBytes(b); !ok || i > 0 && d.Modules[i-1] >= string(m) {
			return nil, fmt.Errorf("%w: cannot decode the module list of a stored device", partition.ErrCorrupt)
		}
		d.Modules = append(d.Modules, string(m))
	}
	text, b, ok := cutBytes(b)
	if !ok {
		return nil, fmt.Errorf("%w: cannot decode the configuration list of a stored device", partition.ErrCorrupt)
	}
	d.Configured = string(text)
	configured, err := d.configured()
	if err != nil {
		return nil, err
	}
	d.Configurations = configured.shown()
	if err := d.Queue.UnmarshalBinary(b); err != nil {
		return nil, fmt.Errorf("%w: %w", partition.ErrCorrupt, err)
	}
	d.Presence.Queued = d.Queue.Len()
	return d, nil
}

// appendState encodes a record of the state topic: version, the log offset
// below which all changes of the device are contained, the device.
func appendState(dst []byte, position int64, d *Device) ([]byte, error) {
	dst = append(dst, 1)
	dst = binary.AppendVarint(dst, position)
	return appendDevice(dst, d)
}

func decodeState(b []byte) (*Device, error) {
	_, stored, err := splitState(b)
	if err != nil {
		return nil, err
	}
	return decodeDevice(stored)
}

// splitState returns the log offset and the encoded device of a record of the state topic.
func splitState(b []byte) (position int64, stored []byte, err error) {
	if len(b) == 0 || b[0] != 1 {
		return 0, nil, fmt.Errorf("%w: a record in the device state topic has an unknown format version", partition.ErrCorrupt)
	}
	position, n := binary.Varint(b[1:])
	if !shortest(b[1:], n) {
		return 0, nil, fmt.Errorf("%w: cannot decode the log offset of a record in the device state topic", partition.ErrCorrupt)
	}
	return position, b[1+n:], nil
}

func appendCounts(dst []byte, s *device.Statistics) []byte {
	dst = append(dst, 1)
	for _, n := range [...]int64{s.Total, s.Enabled, s.Disabled, s.Connected} {
		dst = binary.AppendVarint(dst, n)
	}
	return dst
}

func decodeCounts(b []byte) (s device.Statistics, err error) {
	if len(b) == 0 || b[0] != 1 {
		return s, fmt.Errorf("%w: the stored device counts have an unknown format version", partition.ErrCorrupt)
	}
	b = b[1:]
	for _, p := range [...]*int64{&s.Total, &s.Enabled, &s.Disabled, &s.Connected} {
		v, n := binary.Varint(b)
		if !shortest(b, n) {
			return s, fmt.Errorf("%w: cannot decode the stored device counts", partition.ErrCorrupt)
		}
		*p, b = v, b[n:]
	}
	if len(b) > 0 {
		return s, fmt.Errorf("%w: unexpected bytes after the stored device counts", partition.ErrCorrupt)
	}
	return s, nil
}

// shortest reports whether b begins with a varint of n bytes that no shorter one
// could stand for; n is as package binary gives it.
func shortest(b []byte, n int) bool { return n == 1 || n > 1 && b[n-1] != 0 }

// usualTwinBytes is what a core's 4,096 clean and 5,000 changed documents take if their twins are small.
const usualTwinBytes = 14 << 20

// scarcity returns by which factor the core must hold fewer documents than usual. The factor has a
// limit, so that a core never saves after only a few changes.
func (o *DevicesOptions) scarcity() int64 {
	if o.TwinBytes <= 0 {
		return 1
	}
	return min(16, 1+(usualTwinBytes-1)/o.TwinBytes)
}
