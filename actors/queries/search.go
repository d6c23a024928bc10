package queries

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/fanout"
)

// search scans the rows that one page of a query may have, in each partition by the access
// path that fits.
type search struct {
	registry   *registry.Registry
	indexes    *Indexer
	query      *query.Query
	reach      *query.Reach
	partitions []bool // partitions that rows can be in; nil: all

	mu   sync.Mutex // guards plan
	plan query.Plan
}

func (qs *Queries) newSearch(q *query.Query) *search {
	s := &search{registry: qs.registry, indexes: qs.indexes, query: q, reach: q.Reach()}
	if ids, ok := s.reach.Devices(); ok {
		s.partitions = make([]bool, qs.registry.Partitions())
		for _, id := range ids {
			if p := qs.registry.PartitionOf(id); p >= 0 {
				s.partitions[p] = true
			}
		}
	}
	return s
}

// ask sends a request for the next rows of a partition, unless it can have none.
func ask[R any](ctx context.Context, s *search, p int32, q registry.Request[R]) (found R, err error) {
	if s.partitions != nil && !s.partitions[p] {
		return found, nil
	}
	found, err = registry.Read(ctx, s.registry, p, q)
	if err != nil && !errors.Is(err, query.ErrGroups) {
		err = fmt.Errorf("cannot query the devices in partition %d: %w", p, err)
	}
	return found, err
}

// partitionRows are the rows that were found in a partition.
type partitionRows struct {
	partition int32
	rows      [][]byte
	keys      []string // of the entities that the rows are of
	after     string   // the last entity that was scanned
	scanned   int
	full      bool // there is a row beyond the limits
	more      bool // the partition was not scanned to its end
}

// collect scans up to width partitions in parallel, from a cursor on. In each it scans about
// scanLimit entities and returns up to limit rows and about so many bytes.
func (s *search) collect(ctx context.Context, from query.Cursor, width, scanLimit, limit, bytes int) ([]partitionRows, error) {
	var parts []partitionRows
	for p := from.Partition; p < s.registry.Partitions() && len(parts) < width; p++ {
		if s.partitions == nil || s.partitions[p] || len(parts) == 0 {
			parts = append(parts, partitionRows{partition: p})
		}
	}
	parts[0].after = from.After
	if len(parts) == 1 {
		return parts, s.fill(ctx, &parts[0], scanLimit, limit, bytes)
	}
	return parts, fanout.Each(ctx, int32(len(parts)), func(ctx context.Context, i int32) error {
		return s.fill(ctx, &parts[i], scanLimit, limit, bytes)
	})
}

func (s *search) fill(ctx context.Context, p *partitionRows, scanLimit, limit, bytes int) error {
	for p.more = true; p.more && p.scanned < scanLimit; {
		found, err := ask(ctx, s, p.partition, findRows{Query: s.query, After: p.after, Limit: limit - len(p.rows), Bytes: bytes, search: s})
		if err != nil {
			return err
		}
		s.count(p.partition, &found.progress)
		if p.rows == nil {
			p.rows, p.keys = found.Rows, found.Keys
		} else {
			p.rows, p.keys = append(p.rows, found.Rows...), append(p.keys, found.Keys...)
		}
		for _, row := range found.Rows {
			bytes -= len(row)
		}
		p.scanned += found.Scanned
		p.after, p.more = found.After, found.More
		if found.Full {
			p.full = true
			return nil
		}
	}
	return nil
}

// sum aggregates the rows of a partition.
func (s *search) sum(ctx context.Context, p int32, groups *query.Groups) error {
	after := ""
	for more := true; more; {
		sum, err := ask(ctx, s, p, sumUp{Query: s.query, After: after, search: s, groups: groups})
		if err != nil {
			return err
		}
		if sum.Groups != nil {
			next, err := s.query.DecodeGroups(sum.Groups)
			if err != nil {
				return fmt.Errorf("cannot query the devices in partition %d: %w", p, err)
			}
			if err := groups.Merge(next); err != nil {
				return err
			}
		}
		s.count(p, &sum.progress)
		after, more = sum.After, sum.More
	}
	return nil
}

// count adds the cost of a request to the plan.
func (s *search) count(p int32, done *progress) {
	used := done.Access
	if used.By == "" {
		return // the partition was not asked
	}
	used.Partitions = []int32{p}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.plan.Add(used)
}

// finish gives a page its plan.
func (s *search) finish(page *query.Page) {
	s.mu.Lock()
	defer s.mu.Unlock()
	page.Plan = s.plan
	page.Plan.Returned = len(page.Rows)
	s.indexes.NoteScan(s.reach, &page.Plan)
}
