package devices

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// ErrSession refuses a record of a session that is not the current one, or that
// ends with its connection.
var ErrSession = errors.New("cannot update the stored MQTT session, because the session is not persistent or the device has started a newer session")

// presence notes a connection and what of its session outlives it. A disconnect
// of a session that is not the current one is ignored.
func (d *Core) presence(r *partition.Record, connected bool) error {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil || doc == nil {
		return err
	}
	session := string(r.Header(device.HeaderSession))
	if !connected && doc.Session != session {
		return nil
	}
	n := *doc
	d.count(&doc.Entry, -1)
	d.countSession(doc, -1)
	if n.Presence.Connected != connected {
		n.Presence.Updated = r.Arrival.Time()
		d.connectionEvent(r, ref, connected)
	}
	// A session that says no model leaves the one that is known: other sessions
	// of the same device, such as tools, have none to say.
	if model := r.Header(device.HeaderModel); connected && len(model) > 0 && len(model) <= device.MaxModelID {
		n.Twin.ModelID = string(model)
	}
	n.Presence.Connected = connected
	n.Presence.LastActivity = r.Arrival.Time()
	n.Session = session
	if !connected {
		n.Session = ""
	}
	resumed, err := n.persist(r, connected)
	if err != nil {
		d.refuse(r, err.Error())
	}
	if err := d.releaseCommands(r, &n, n.Session, resumed); err != nil {
		return err
	}
	d.count(&n.Entry, +1)
	d.countSession(&n, +1)
	d.put(ref.Key(), &n)
	return nil
}

// persist notes what outlives a connection that begins or has ended. It tells
// whether the client's session goes on, or waits for it. The error says that the
// record is bad: then nothing does.
func (n *Device) persist(r *partition.Record, connected bool) (goes bool, err error) {
	old := n.Persistent
	if !connected && (old == nil || len(r.Header(device.HeaderExpiry)) == 0) {
		return old != nil, nil
	}
	expiry, err := expiryOf(r)
	if err != nil {
		n.Persistent = nil
		return false, err
	}
	if old != nil && isClean(r) {
		old = nil
	}
	next := device.PersistentSession{Expiry: expiry}
	if old != nil {
		next.Subscriptions = old.Subscriptions
	}
	switch {
	case expiry == 0: // it ends with its connection
		n.Persistent = nil
	case old == nil || *old != next:
		n.Persistent = &next
	}
	return old != nil && (connected || expiry > 0), nil
}

// subscribed notes all that the current session has subscribed to.
func (d *Core) subscribed(r *partition.Record) error {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	switch session := string(r.Header(device.HeaderSession)); {
	case doc == nil:
		err = ref.NotFound()
	case doc.Persistent == nil || session == "" || doc.Session != session:
		err = fmt.Errorf("%w: %.64q", ErrSession, session)
	case len(r.Value) > device.MaxSubscriptions:
		err = fmt.Errorf("%w: the MQTT subscriptions take %d bytes; at most %d are allowed; subscribe to fewer or shorter topic filters", device.ErrTooLarge, len(r.Value), device.MaxSubscriptions)
	}
	if err != nil {
		d.reply(r, partition.Reply{Err: err})
		return nil
	}
	n := *doc
	n.Persistent = &device.PersistentSession{Expiry: doc.Persistent.Expiry, Subscriptions: string(r.Value)}
	d.put(ref.Key(), &n)
	d.reply(r, partition.Reply{Document: &n.Document})
	return nil
}

// sessions reads the sessions of a stored device; rest is what follows.
func (s *storedDevice) sessions() (id string, persistent *device.PersistentSession, rest []byte, err error) {
	current, rest, ok := cutBytes(s.rest)
	if ok && s.version != deviceWithoutSessions {
		persistent, rest, ok = cutSession(rest)
	}
	if !ok {
		return "", nil, nil, fmt.Errorf("%w: cannot decode the MQTT sessions of a stored device", partition.ErrCorrupt)
	}
	return string(current), persistent, rest, nil
}

// appendSession encodes what outlives a connection: the expiry, 0 when there is
// nothing, else the subscriptions with their length.
func appendSession(dst []byte, s *device.PersistentSession) []byte {
	if s == nil {
		return append(dst, 0)
	}
	dst = binary.AppendUvarint(dst, uint64(s.Expiry))
	dst = binary.AppendUvarint(dst, uint64(len(s.Subscriptions)))
	return append(dst, s.Subscriptions...)
}

// cutSession takes what appendSession wrote off the front.
func cutSession(b []byte) (s *device.PersistentSession, rest []byte, ok bool) {
	expiry, n := binary.Uvarint(b)
	if !shortest(b, n) || expiry > device.NeverExpires {
		return nil, nil, false
	}
	if b = b[n:]; expiry == 0 {
		return nil, b, true
	}
	subscriptions, rest, ok := cutBytes(b)
	if !ok || len(subscriptions) > device.MaxSubscriptions {
		return nil, nil, false
	}
	return &device.PersistentSession{Expiry: uint32(expiry), Subscriptions: string(subscriptions)}, rest, true
}

// sessionsKey holds how many persistent sessions wait for their client.
var sessionsKey = []byte{0, 1, 'm', 's'}

func appendSessions(dst []byte, n int64) []byte { return binary.AppendVarint(append(dst, 1), n) }

func decodeSessions(b []byte) (int64, error) {
	if len(b) == 0 || b[0] != 1 {
		return 0, fmt.Errorf("%w: the stored MQTT session count has an unknown format version", partition.ErrCorrupt)
	}
	v, n := binary.Varint(b[1:])
	if !shortest(b[1:], n) || len(b) != 1+n {
		return 0, fmt.Errorf("%w: cannot decode the stored MQTT session count", partition.ErrCorrupt)
	}
	return v, nil
}
