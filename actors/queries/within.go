package queries

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/fanout"
)

// IdentitiesWhere returns up to limit devices that match a condition and have IDs above after, in
// the order of their IDs.
func (qs *Queries) IdentitiesWhere(ctx context.Context, condition query.Expr, after string, limit int) ([]device.Entry, error) {
	s := qs.newSearch(&query.Query{From: query.Devices, Where: condition})
	var scanned, matched atomic.Int64
	read := func(ctx context.Context, p int32, after string, limit int) (list []device.Entry, more bool, err error) {
		for more = true; more && len(list) < limit; {
			found, err := ask(ctx, s, p, findEntries{Query: s.query, After: after, Limit: limit - len(list), search: s})
			if err != nil {
				return nil, false, err
			}
			if found.Access.By == query.ByScan {
				scanned.Add(int64(found.Access.Rows))
				matched.Add(int64(len(found.Entries)))
			}
			list, after, more = append(list, found.Entries...), found.After, found.More
		}
		return list, more, nil
	}
	id := func(e *device.Entry) string { return e.Identity.DeviceID }
	list, err := registry.Merge(ctx, qs.registry.Partitions(), after, limit, id, read)
	qs.indexes.noteGroupScan(s.reach, int(scanned.Load()), int(matched.Load()))
	return list, err
}

// findEntries reads the next devices of a partition that match a query's condition.
type findEntries struct {
	Query *query.Query
	After string
	Limit int

	search *search // as that of findRows
}

type foundEntries struct {
	Entries []device.Entry
	progress
}

func (q findEntries) Serve(c *devices.Core) (found foundEntries, err error) {
	if q.Query == nil {
		return found, errNoQuery
	}
	if q.search == nil {
		q.search = &search{reach: q.Query.Reach()}
	}
	found.Entries = make([]device.Entry, 0, min(max(q.Limit, 0), scanSlice))
	found.After, found.More, found.Access, err = c.FindFirst(q.search.reach, q.After, q.Limit, scanSlice, func(r *devices.Row) error {
		if !q.Query.Match(r.Source()) {
			return nil
		}
		e, err := r.Entry()
		if err != nil {
			return fmt.Errorf("cannot read stored device %q: %w", r.Ref.Device, err)
		}
		if found.Entries = append(found.Entries, e); len(found.Entries) >= q.Limit {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		found.More, err = true, nil
	}
	return found, err
}

// StatisticsWhere counts the devices that match a condition.
func (qs *Queries) StatisticsWhere(ctx context.Context, condition query.Expr) (sum device.Statistics, err error) {
	s := qs.newSearch(&query.Query{From: query.Devices, Where: condition})
	count := func(ctx context.Context, p int32) (counted countedEntries, err error) {
		for counted.More = true; counted.More && err == nil; {
			counted, err = ask(ctx, s, p, countEntries{Query: s.query, After: counted.After, Before: counted.Counts, search: s})
			s.count(p, &counted.progress)
		}
		return counted, err
	}
	for counted, err := range fanout.InOrder(ctx, qs.registry.Partitions(), qs.scanWidth(), count) {
		if err != nil {
			return device.Statistics{}, err
		}
		sum.Total += counted.Counts.Total
		sum.Enabled += counted.Counts.Enabled
		sum.Disabled += counted.Counts.Disabled
		sum.Connected += counted.Counts.Connected
	}
	s.finish(&query.Page{})
	return sum, nil
}

// countEntries adds the next devices of a partition that match a query's condition to the counts so far.
type countEntries struct {
	Query  *query.Query
	After  string
	Before device.Statistics

	search *search // as that of findRows
}

type countedEntries struct {
	Counts device.Statistics
	progress
}

func (q countEntries) Serve(c *devices.Core) (countedEntries, error) {
	counted := countedEntries{Counts: q.Before}
	if q.Query == nil {
		return counted, errNoQuery
	}
	n := &counted.Counts
	err := counted.find(c, q.Query, q.search, q.After, func(r *devices.Row) error {
		e, err := r.Entry()
		if err != nil {
			return fmt.Errorf("cannot read stored device %q: %w", r.Ref.Device, err)
		}
		n.Total++
		if e.Identity.Status == device.Enabled {
			n.Enabled++
		} else {
			n.Disabled++
		}
		if e.Presence.Connected {
			n.Connected++
		}
		return nil
	})
	return counted, err
}

// deviceMatches reports whether a device exists and matches a query's condition.
func deviceMatches(c *devices.Core, q *query.Query, id string) (bool, error) {
	d, err := c.Get(device.Ref{Device: id})
	return err == nil && d != nil && q.Match(&query.Twin{Document: &d.Document}), err
}
