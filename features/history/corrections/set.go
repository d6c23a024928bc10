package corrections

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Set is an immutable set of all corrections and changes. The zero value is empty.
type Set struct {
	devices map[string]*pages
	changes []Change // oldest first
}

// pages are the settings of one device, which are decoded only if somebody reads that device.
type pages struct {
	keys   []string // in ascending order
	values [][]byte

	once sync.Once
	list List
	err  error
}

func (p *pages) decode() (list List, err error) {
	for i, value := range p.values {
		page, err := decodePage(p.keys[i], value)
		if err != nil {
			return nil, err
		}
		list = append(list, page...)
	}
	return list, nil
}

type storedPage struct {
	Version     int  `json:"version"`
	Corrections List `json:"corrections"`
}

func decodePage(key string, value []byte) (List, error) {
	var page storedPage
	if json.Unmarshal(value, &page) != nil || page.Version != version {
		return nil, errUnreadable(key)
	}
	return page.Corrections, nil
}

func errUnreadable(key string) error {
	return fmt.Errorf("cannot decode the setting %s; if a newer version of gemello wrote it, upgrade this node", key)
}

// Of returns the corrections of a device. The caller must not change them.
func (s Set) Of(deviceID string) (List, error) {
	p := s.devices[deviceID]
	if p == nil {
		return nil, nil
	}

	p.once.Do(func() { p.list, p.err = p.decode() })
	return p.list, p.err
}

// Each visits the corrections of all devices, without keeping them decoded.
func (s Set) Each(visit func(deviceID string, c *Correction)) error {
	for id, p := range s.devices {
		list, err := p.decode()
		if err != nil {
			return err
		}
		for i := range list {
			visit(id, &list[i])
		}
	}
	return nil
}

// Changes returns the changes that something has yet to follow, oldest first. The caller must not change them.
func (s Set) Changes() []Change { return s.changes }

// Apply is [List.Apply] for a row of any device.
func (s Set) Apply(row *history.Row) (device.Readings, error) {
	list, err := s.Of(string(row.Key))
	return list.Apply(row), err
}

// After returns a function that applies the corrections to the result of a reread, which may be nil.
func (s Set) After(reread history.Reread) history.Reread {
	return func(row *history.Row, recorded int64) (_ []byte, err error) {
		read := *row
		if reread != nil {
			read.Readings = device.Readings(row.Readings).Original()
			read.Readings, err = reread(&read, recorded)
		}
		if err != nil {
			return nil, err
		}
		return s.Apply(&read)
	}
}

// MayHave reports whether any of some devices has a correction. Nil stands for all devices.
func (s Set) MayHave(devices []string) bool {
	if devices == nil {
		return len(s.devices) > 0
	}
	return slices.ContainsFunc(devices, func(id string) bool { return s.devices[id] != nil })
}

// Unfiled returns by device the arrival times of the rows that the files may not have as they should be. It leaves
// out all but some devices, which are sorted or nil, and some arrival times.
func (s Set) Unfiled(devices []string, arrived windows.Span) (found map[string]windows.Span) {
	for i := range s.changes {
		c := &s.changes[i]
		_, isWanted := slices.BinarySearch(devices, c.Device)
		if c.Correction == nil || (devices != nil && !isWanted) {
			continue
		}

		if times := c.Correction.Arrived.Span(); times.Overlaps(arrived) {
			if found == nil {
				found = map[string]windows.Span{}
			}
			found[c.Device] = found[c.Device].Join(times)
		}
	}
	return found
}
