package deviceactor

import (
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/rowtable"
)

// Each connection is a row in the table of its device's partition, so the move of one partition does
// not visit the connections of the others. The row's key is the session ID, and its text has the other
// strings of a sessionAt. Rows move, so nothing outside this file keeps a pointer to a row.

// connection is a client, and what its actor knows or must be told again. See sessionAt for the fields.
type connection struct {
	client                     Client
	filters                    *mqtttopic.Set
	offset, desired            int64
	changes                    int
	expiry                     uint32
	commands                   int32
	status                     device.Status
	features                   [featureCount]bool
	attached, closed, admitted bool
}

// textSeparator cannot occur in a valid ID. The ETag comes last, and may contain anything.
const textSeparator = "\x00"

func (k *connection) unpack(id, text string) sessionAt {
	s := sessionAt{
		Session: id, Status: k.status, Offset: k.offset, Expiry: k.expiry, Commands: int(k.commands), Filters: k.filters,
		Changes: k.changes, Desired: k.desired, Features: k.features, attached: k.attached, closed: k.closed,
	}
	s.Ref.Device, text, _ = strings.Cut(text, textSeparator)
	s.Ref.Module, s.ETag, _ = strings.Cut(text, textSeparator)
	return s
}

func (k *connection) pack(s *sessionAt) (text string) {
	k.status = s.Status
	k.offset = s.Offset
	k.expiry = s.Expiry
	k.commands = int32(s.Commands)
	k.filters = s.Filters
	k.changes = s.Changes
	k.desired = s.Desired
	k.features = s.Features
	k.attached = s.attached
	k.closed = s.closed

	if !s.attached {
		return "" // nobody is told of the session yet, and a text that is replaced leaves a gap in the table
	}
	return s.Ref.Device + textSeparator + s.Ref.Module + textSeparator + s.ETag
}

// partitionTableLocked returns the connections of a partition. c.mu must be held.
//
// No field or method of Connections names the table's generic type, because every importer would compile
// that type again.
func partitionTableLocked(c *Connections, p int32) *rowtable.Table[connection] {
	table, ok := c.byPartition[p].(*rowtable.Table[connection])
	if !ok {
		table = new(rowtable.Table[connection])
		c.byPartition[p] = table
	}
	return table
}

// tableLocked is partitionTableLocked for the partition of a device.
func tableLocked(c *Connections, ref device.Ref) *rowtable.Table[connection] {
	return partitionTableLocked(c, c.system.registry.PartitionOf(ref.Device))
}

func (c *Connections) add(ref device.Ref, a *Attachment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	tableLocked(c, ref).Put(a.ID, connection{client: a.Client, expiry: a.Expiry, commands: int32(a.Commands)}, "")
}

// get returns nil if the connection has ended.
func (c *Connections) get(ref device.Ref, id string) Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := tableLocked(c, ref).Get(id); k != nil {
		return k.client
	}
	return nil
}

func (c *Connections) remove(ref device.Ref, id string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	table := tableLocked(c, ref)
	if k := table.Get(id); k != nil && k.admitted {
		c.admitted--
	}
	table.Delete(id)
}

// change lets f change what is known of a connection that is there.
func (c *Connections) change(ref device.Ref, id string, f func(*sessionAt)) {
	c.mu.Lock()
	defer c.mu.Unlock()

	table := tableLocked(c, ref)
	if k, text := table.Lookup(id); k != nil {
		s := k.unpack(id, text)
		s.Ref = ref
		f(&s)
		text = k.pack(&s)
		table.Put(id, *k, text)
	}
}

// ConnectionCount returns the number of connections, including those that are still signing in.
func (c *Connections) ConnectionCount() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.byPartition {
		n += partitionTableLocked(c, p).Len()
	}
	return n
}

// sessionIDs returns the IDs of a partition's connections that count toward the device limit.
func (c *Connections) sessionIDs(p int32) []string {
	c.mu.Lock()
	defer c.mu.Unlock()

	table := partitionTableLocked(c, p)
	ids := make([]string, 0, table.Len())
	for id, k := range table.All() {
		if k.admitted {
			ids = append(ids, id)
		}
	}
	return ids
}

// describe returns the present state of those connections of a partition that are still open.
func (c *Connections) describe(p int32, ids []string) []sessionAt {
	sessions := make([]sessionAt, 0, len(ids))
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if k, text := partitionTableLocked(c, p).Lookup(id); k != nil && k.attached {
			sessions = append(sessions, k.unpack(strings.Clone(id), strings.Clone(text)))
		}
	}
	return sessions
}

// Clients returns the clients that are connected to this node, and those that are signing in.
func (c *Connections) Clients() []Client {
	all := make([]Client, 0, c.ConnectionCount())
	for p := range c.system.registry.Partitions() { // the lock is released in between, so that devices are not held up
		c.mu.Lock()
		for _, k := range partitionTableLocked(c, p).All() {
			all = append(all, k.client)
		}
		c.mu.Unlock()
	}
	return all
}

// CloseConnections closes the sessions of all devices, which then connect to another node.
func (c *Connections) CloseConnections() {
	var open []Session
	c.mu.Lock()
	for p := range c.byPartition {
		for _, k := range partitionTableLocked(c, p).All() {
			if k.attached && !k.closed {
				k.closed = true
				open = append(open, k.client)
			}
		}
	}
	c.mu.Unlock()

	for _, s := range open {
		s.Close(ClosedAside)
	}
}
