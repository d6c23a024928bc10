package queries

import (
	"bytes"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/fanout"
)

// rankedRow is a row with its sort key, which ends with the key of the device or module.
type rankedRow struct {
	Key []byte
	Row []byte
}

// ranking keeps the first rows, in sort order, of all rows that it is given.
type ranking struct {
	limit int
	rows  []rankedRow // sorted
	bytes int
	below []byte // the smallest key that was dropped; nil if there is none
}

func (r *ranking) admits(key []byte) bool { return r.below == nil || bytes.Compare(key, r.below) < 0 }

func (r *ranking) add(row rankedRow) {
	if !r.admits(row.Key) {
		return
	}
	at, _ := slices.BinarySearchFunc(r.rows, row, func(a, b rankedRow) int { return bytes.Compare(a.Key, b.Key) })
	r.rows = slices.Insert(r.rows, at, row)
	r.bytes += len(row.Row)
	for last := len(r.rows) - 1; last >= r.limit || last > 0 && r.bytes > maxPageBytes; last-- {
		r.below = r.rows[last].Key
		r.bytes -= len(r.rows[last].Row)
		r.rows = slices.Delete(r.rows, last, last+1)
	}
}

// merge adds the ranking of other rows.
func (r *ranking) merge(other *ranking) {
	for _, row := range other.rows {
		r.add(row)
	}
	if other.below != nil && r.admits(other.below) {
		// The rows that the other ranking has dropped are unknown, so no later row may be returned.
		r.below = other.below
		for last := len(r.rows) - 1; last >= 0 && !r.admits(r.rows[last].Key); last-- {
			r.bytes -= len(r.rows[last].Row)
			r.rows = r.rows[:last]
		}
	}
}

// findRanked reads the next slice of a partition for a query with ORDER BY. It returns the rows whose
// sort keys lie between two bounds.
type findRanked struct {
	Query        *query.Query
	After        string // the last key that was passed
	Above, Below []byte // exclusive; an empty Below is no bound

	search *search // as that of findRows
}

type foundRanked struct {
	Rows []rankedRow
	progress
}

func (q findRanked) Serve(c *devices.Core) (foundRanked, error) {
	var found foundRanked
	if q.Query == nil {
		return found, errNoQuery
	}
	var key []byte
	size := 0
	err := found.find(c, q.Query, q.search, q.After, func(r *devices.Row) error {
		key = append(q.Query.AppendSortKey(key[:0], r.Source()), r.Ref.Key()...)
		if bytes.Compare(key, q.Above) <= 0 || len(q.Below) > 0 && bytes.Compare(key, q.Below) >= 0 {
			return nil
		}
		row, err := rowOf(q.Query, r)
		if err != nil {
			return err
		}
		found.Rows = append(found.Rows, rankedRow{slices.Clone(key), row})
		if size += len(key) + len(row); size > maxFoundBytes {
			return errEnough
		}
		return nil
	})
	return found, err
}

// rank returns the first rows of a partition whose sort keys lie above a key.
func (s *search) rank(ctx context.Context, p int32, above []byte, limit int) (*ranking, error) {
	best := &ranking{limit: limit}
	for after, more := "", true; more; {
		found, err := ask(ctx, s, p, findRanked{Query: s.query, After: after, Above: above, Below: best.below, search: s})
		if err != nil {
			return nil, err
		}
		for _, row := range found.Rows {
			best.add(row)
		}
		s.count(p, &found.progress)
		after, more = found.After, found.More
	}
	return best, nil
}

// querySorted scans all partitions again for every page, and keeps only the rows of that page. The
// cursor holds the sort key of the last row, so memory depends neither on TOP nor on the fleet's size.
func (qs *Queries) querySorted(ctx context.Context, q *query.Query, from query.Cursor, limit int) (page query.Page, err error) {
	s, all := qs.newSearch(q), ranking{limit: limit}
	rank := func(ctx context.Context, p int32) (*ranking, error) { return s.rank(ctx, p, []byte(from.After), limit) }
	for best, err := range fanout.InOrder(ctx, qs.registry.Partitions(), qs.scanWidth(), rank) {
		if err != nil {
			return page, err
		}
		all.merge(best)
	}
	for _, row := range all.rows {
		page.Rows = append(page.Rows, row.Row)
	}
	if rows := from.Rows + len(page.Rows); all.below != nil && rows < q.Top {
		page.Next = &query.Cursor{After: string(all.rows[len(all.rows)-1].Key), Rows: rows}
	}
	s.finish(&page)
	return page, nil
}
