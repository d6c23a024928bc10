package queries

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/fanout"
)

// Bounds of a query's work. It blocks a core for one request at a time, so devices wait no
// longer than that.
const (
	maxPageScan      = 1 << 20 // devices scanned for one page; a page may have fewer rows than its limit
	serialScan       = 1 << 10 // devices scanned before several partitions are scanned in parallel
	serialPartitions = 8       // partitions scanned before that, if they have few devices or an index
	maxPageBytes     = 8 << 20
)

// Queries runs queries over all devices. Its methods are safe for concurrent use.
type Queries struct {
	registry *registry.Registry
	indexes  *Indexer
}

// NewQueries returns Queries that report their scans to an indexer.
func NewQueries(r *registry.Registry, x *Indexer) *Queries { return &Queries{r, x} }

// Query answers up to limit rows of a query from a cursor on. Without ORDER BY, rows come by
// partition and id, groups by their key. The errors are device.ErrUnavailable, device.ErrBusy,
// query.ErrCursor and query.ErrGroups.
func (qs *Queries) Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error) {
	if from.Partition < 0 || from.Partition >= qs.registry.Partitions() || limit < 1 {
		return query.Page{}, fmt.Errorf("cannot continue the device query at partition %d with page size %d: %w", from.Partition, limit, query.ErrCursor)
	}
	if q.Top > 0 {
		limit = min(limit, q.Top-from.Rows)
		if limit <= 0 {
			return query.Page{}, nil
		}
	}
	if q.From == query.Jobs {
		return qs.queryJobs(ctx, q, from, limit)
	}
	q = qs.registry.WithFreshness(q)
	if q.OrderBy != nil {
		sorted := *q
		sorted.NumbersFirst, q = true, &sorted
	}
	if q.Aggregates() {
		return qs.queryGroups(ctx, q, from, limit)
	}

	list := qs.queryRows
	if q.OrderBy != nil {
		list = qs.querySorted
	}
	page, err := list(ctx, q, from, limit)
	if err != nil || from != (query.Cursor{}) || !q.MayBeUndecided() {
		return page, err
	}

	// The page's own scan can end early, so it has not seen all devices that the condition leaves out.
	all, err := qs.sumAll(ctx, qs.newSearch(q.Counting()))
	if err != nil {
		return query.Page{}, err
	}
	page.Undecided = all.Undecided()
	return page, nil
}

// scanWidth returns how many partitions a query scans at a time. Unlike other requests, a scan keeps its
// core busy, so a query leaves most cores of a hub alone.
func (qs *Queries) scanWidth() int32 { return min(max(4, qs.registry.Partitions()/4), fanout.Width) }

// rowsOf says whether the collection has rows that are devices or modules.
func rowsOf(q *query.Query) bool { return q.From == query.Devices || q.From == query.Modules }

// queryRows scans one partition after the other. Once it has scanned many rows or partitions, it
// scans several partitions in parallel, whose rows it still returns in order.
func (qs *Queries) queryRows(ctx context.Context, q *query.Query, from query.Cursor, limit int) (page query.Page, err error) {
	if !rowsOf(q) {
		return page, nil
	}
	s := qs.newSearch(q)
	end := from // behind the last row of the page
	bytes, scanned, first := 0, 0, from.Partition
	for page.Next == nil && from.Partition < qs.registry.Partitions() {
		width, scanLimit := 1, serialScan-scanned
		if scanned >= serialScan || from.Partition-first >= serialPartitions {
			width, scanLimit = int(qs.scanWidth()), max(maxPageScan-scanned, 1)
		}
		parts, err := s.collect(ctx, from, width, scanLimit, limit-len(page.Rows), maxPageBytes-bytes)
		if err != nil {
			return query.Page{}, err
		}
		for i := range parts {
			part := &parts[i]
			scanned += part.scanned
			for j, row := range part.rows {
				if len(page.Rows) == limit || bytes > maxPageBytes {
					part.full = true
					break
				}
				bytes += len(row)
				page.Rows = append(page.Rows, row)
				end.Partition, end.After = part.partition, part.keys[j]
			}
			from.Partition, from.After = part.partition, part.after
			if part.full {
				page.Next = &end
				break
			}
			if part.more {
				if width > 1 { // maxPageScan is reached
					page.Next = &from
				}
				break
			}
			from.Partition, from.After = part.partition+1, ""
		}
	}
	if page.Next != nil {
		next := *page.Next
		next.Rows = from.Rows + len(page.Rows)
		page.Next = &next
		if q.Top > 0 && next.Rows >= q.Top {
			page.Next = nil
		}
	}
	s.finish(&page)
	return page, nil
}

// sumAll aggregates the rows of all partitions.
func (qs *Queries) sumAll(ctx context.Context, s *search) (*query.Groups, error) {
	q := s.query
	all := q.NewGroups()
	sum := func(ctx context.Context, p int32) (*query.Groups, error) {
		groups := q.NewGroups()
		if !rowsOf(q) {
			return groups, nil
		}
		return groups, s.sum(ctx, p, groups)
	}
	// The order is fixed, because a sum of floating-point numbers depends on it.
	for groups, err := range fanout.InOrder(ctx, qs.registry.Partitions(), qs.scanWidth(), sum) {
		if err != nil {
			return nil, err
		}
		if err := all.Merge(groups); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// queryGroups aggregates all partitions again for every page: groups change with each
// device, so none are kept between pages.
func (qs *Queries) queryGroups(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error) {
	s := qs.newSearch(q)
	all, err := qs.sumAll(ctx, s)
	if err != nil {
		return query.Page{}, err
	}

	page := query.Page{}
	if !from.Started {
		page.Undecided = all.Undecided()
	}
	last, more := all.Rows(from.After, from.Started, limit, func(row []byte) { page.Rows = append(page.Rows, row) })
	next := query.Cursor{After: last, Started: true, Rows: from.Rows + len(page.Rows)}
	if more && (q.Top == 0 || next.Rows < q.Top) {
		page.Next = &next
	}
	s.finish(&page)
	return page, nil
}
