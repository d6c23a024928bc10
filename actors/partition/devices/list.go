package devices

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

var errEnough = fmt.Errorf("the device list already contains the requested number of devices (a signal to stop scanning, not a failure)")

// walk visits the documents with keys above after that want accepts, in order of
// their keys: doc is set of one that has changed since the last save, else stored,
// which is valid until visit returns. errEnough of visit ends the walk.
func (c *documents) walk(after string, want func(key string) bool, visit func(key string, doc *Device, stored []byte) error) error {
	changed := c.order.above(after)
	// upTo visits the changed documents before a key.
	upTo := func(key string) error {
		for len(changed) > 0 && (key == "" || changed[0] < key) {
			id := changed[0]
			changed = changed[1:]
			if doc := c.changed[id]; doc != nil && want(id) {
				if err := visit(id, doc, nil); err != nil {
					return err
				}
			}
		}
		return nil
	}
	lo := deviceKey(after)
	if after != "" {
		lo = append(lo, 0)
	}
	err := c.state.Scan(lo, []byte{0, 1, 'd' + 1}, func(k, v []byte) error {
		id := string(k[3:])
		if err := upTo(id); err != nil {
			return err
		}
		if len(changed) > 0 && changed[0] == id {
			return nil // comes with the next
		}
		if !want(id) {
			return nil
		}
		return visit(id, nil, v)
	})
	if err == nil {
		err = upTo("")
	}
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// list returns up to limit documents with keys above after that want accepts.
func (c *documents) list(after string, limit int, want func(key string) bool) (out []Device, err error) {
	err = c.walk(after, want, func(key string, doc *Device, stored []byte) error {
		if len(out) >= limit {
			return errEnough
		}
		if doc == nil {
			var err error
			if doc, err = decodeDevice(stored); err != nil {
				return fmt.Errorf("cannot read stored device %q: %w", key, err)
			}
			c.activity.update(key, &doc.Presence.LastActivity)
		}
		out = append(out, *doc)
		return nil
	})
	return out, err
}

// ListEntries is List without twins, which are most of what a device has and are
// not read for it.
func (d *Core) ListEntries(after string, limit int) (out []device.Entry, err error) {
	out = make([]device.Entry, 0, limit)
	err = d.cache.walk(after, isDevice, func(key string, doc *Device, stored []byte) error {
		if len(out) >= limit {
			return errEnough
		}
		if doc != nil {
			out = append(out, doc.Entry)
			return nil
		}
		e, err := decodeEntry(stored)
		if err != nil {
			return fmt.Errorf("cannot read stored device %q: %w", key, err)
		}
		d.activity.update(key, &e.Presence.LastActivity)
		out = append(out, e)
		return nil
	})
	return out, err
}

// decodeEntry reads what the registry shows of a stored device.
func decodeEntry(b []byte) (device.Entry, error) {
	var s storedDevice
	if err := s.split(b); err != nil {
		return device.Entry{}, err
	}
	e := device.Entry{Presence: s.presence}
	if err := e.Identity.UnmarshalBinary(s.identity); err != nil {
		return e, err
	}
	_, _, rest, err := s.sessions()
	if err != nil {
		return e, err
	}
	modules, n := binary.Uvarint(rest)
	if !shortest(rest, n) || modules > device.MaxModules {
		return e, fmt.Errorf("%w: cannot decode the module list of a stored device", partition.ErrCorrupt)
	}
	rest = rest[n:]
	for range modules + 1 { // and what configurations have made of it
		var ok bool
		if _, rest, ok = cutBytes(rest); !ok {
			return e, fmt.Errorf("%w: a stored device is truncated", partition.ErrCorrupt)
		}
	}
	var q device.CommandQueue
	if err := q.UnmarshalBinary(rest); err != nil {
		return e, fmt.Errorf("%w: %w", partition.ErrCorrupt, err)
	}
	e.Presence.Queued = q.Len()
	return e, nil
}
