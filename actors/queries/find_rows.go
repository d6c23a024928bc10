package queries

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

const (
	// scanSlice is how many devices a request passes at most: it blocks the core.
	scanSlice = 256
	// maxFoundBytes ends a slice early, so that a response stays below 1 MiB with the row
	// or the group that exceeds it.
	maxFoundBytes = 512 << 10
)

// errEnough ends a slice early.
var errEnough = errors.New("the page of query results has reached its size limit (a signal to stop scanning, not a failure)")

// errNoQuery: another process has sent a request that lacks what it is about.
var errNoQuery = fmt.Errorf("%w: the request contains no query", device.ErrArgument)

// findRows reads the next rows of a query in a partition, a slice at a time. Rows come in
// the order of their keys.
type findRows struct {
	Query *query.Query
	After string // the last key that was passed
	Limit int    // of rows
	Bytes int    // of rows; one may exceed it

	search *search // of Query; nil: the request came from another process
}

// foundRows are the next rows.
type foundRows struct {
	Rows [][]byte
	Keys []string // device.Ref.Key of what they are of
	Full bool     // there is a row beyond the limits
	progress
}

// progress says what a request has passed.
type progress struct {
	After   string // the last key
	More    bool   // others may follow
	Scanned int    // how many rows the condition was evaluated for
	Next    int64  // position of the core
	Access  query.Access
}

func (q findRows) Serve(c *devices.Core) (foundRows, error) {
	var found foundRows
	if q.Query == nil {
		return found, errNoQuery
	}
	bytes := 0
	err := found.find(c, q.Query, q.search, q.After, func(r *devices.Row) error {
		if len(found.Rows) >= q.Limit || bytes > q.Bytes {
			found.Full = true
			return errEnough
		}
		row, err := rowOf(q.Query, r)
		if err != nil {
			return err
		}
		found.Rows, found.Keys = append(found.Rows, row), append(found.Keys, r.Ref.Key())
		if bytes += len(row); bytes > maxFoundBytes {
			return errEnough
		}
		return nil
	})
	return found, err
}

func rowOf(q *query.Query, r *devices.Row) ([]byte, error) {
	if q.Items != nil {
		return q.Row(nil, r.Source()), nil
	}
	d, err := r.Device()
	if err != nil {
		return nil, err
	}
	return d.AppendServiceView(nil), nil
}

// find visits the next rows that the query's filter lets pass.
func (p *progress) find(c *devices.Core, q *query.Query, s *search, after string, visit func(*devices.Row) error) (err error) {
	if s == nil {
		s = &search{reach: q.Reach()}
	}
	p.Next = c.Position()
	owners, passes := q.Owners(), q.Filter()
	p.After, p.More, p.Access, err = c.Find(s.reach, after, q.From == query.Modules, scanSlice, func(r *devices.Row) error {
		p.Scanned++
		if !passes(r.Source()) {
			return nil
		}
		if owners != nil {
			if ok, err := deviceMatches(c, owners, r.Ref.Device); !ok {
				return err
			}
		}
		return visit(r)
	})
	if errors.Is(err, errEnough) {
		p.More, err = true, nil
	}
	return err
}

// sumUp counts the next rows of a query with aggregates.
type sumUp struct {
	Query *query.Query
	After string

	search *search       // as that of findRows
	groups *query.Groups // of the rows so far, to which those that come next are added
}

type summedUp struct {
	Groups []byte // of the next rows alone; nil when they were added to those of the request
	progress
}

func (q sumUp) Serve(c *devices.Core) (summedUp, error) {
	var sum summedUp
	if q.Query == nil {
		return sum, errNoQuery
	}
	if q.groups != nil {
		err := sum.find(c, q.Query, q.search, q.After, func(r *devices.Row) error { return q.groups.Add(r.Source()) })
		return sum, err
	}
	groups := q.Query.NewGroups()
	err := sum.find(c, q.Query, q.search, q.After, func(r *devices.Row) error {
		if err := groups.Add(r.Source()); err != nil {
			return err
		}
		if groups.Size() > maxFoundBytes {
			return errEnough
		}
		return nil
	})
	if err == nil {
		sum.Groups, err = groups.AppendBinary(nil)
	}
	return sum, err
}
