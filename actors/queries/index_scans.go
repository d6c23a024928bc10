package queries

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// When a path gets an index by itself: after autoIndexScans pages of queries that scanned
// far more rows than they returned, within about scanHalfLife.
const (
	autoIndexScans = 20
	minScanRows    = 2000             // scanned for a page that counts
	minScanRatio   = 20               // scanned rows for each returned one
	scanHalfLife   = 10 * time.Minute // after which the counts are halved
	maxScanPaths   = 256              // that have a count
)

// NoteScan counts a page of a query that an index might have answered.
func (x *Indexer) NoteScan(reach *query.Reach, p *query.Plan) {
	rows := 0
	for _, a := range p.Access {
		x.rowsRead.WithLabelValues(a.By).Add(float64(a.Rows))
		if a.By == query.ByScan {
			rows += a.Rows
		}
	}
	if reach == nil || rows < minScanRows || rows < minScanRatio*p.Returned {
		return
	}
	x.countScans(reach, 1)
}

// noteGroupScan counts a scan for the condition of a device group. Every request of the group's users
// repeats that condition, so a few scans are enough for an index.
func (x *Indexer) noteGroupScan(reach *query.Reach, scanned, returned int) {
	if reach != nil && scanned >= scanSlice && scanned >= 2*returned {
		x.countScans(reach, autoIndexScans/2)
	}
}

func (x *Indexer) countScans(reach *query.Reach, n int) {
	now := x.Now()
	x.mu.Lock()
	defer x.mu.Unlock()
	if now.Sub(x.halvedAt) > scanHalfLife {
		x.halvedAt = now
		for p, c := range x.scans {
			if x.scans[p] = c / 2; c < 2 {
				delete(x.scans, p)
			}
		}
	}
	reach.Paths(func(path string) {
		if x.scans[path] > 0 || len(x.scans) < maxScanPaths {
			if x.scans[path] += n; x.scans[path] >= autoIndexScans && x.scans[path]-n < autoIndexScans {
				x.Wake()
			}
		}
	})
}

// addAutoIndexes adds the paths of frequent queries to the settings.
func (x *Indexer) addAutoIndexes(ctx context.Context) {
	x.mu.Lock()
	var often []string
	for p, c := range x.scans {
		if c >= autoIndexScans {
			often = append(often, p)
			delete(x.scans, p)
		}
	}
	x.mu.Unlock()
	slices.Sort(often)
	for _, p := range often {
		wanted, err := x.wantedIndexes()
		if err != nil || wanted[p] != nil {
			continue
		}
		a := device.Audit{Actor: "node", Credential: "hub key", Address: "local", RequestID: "queries"}
		err = x.changeIndexes(ctx, "create", p, a, func(s *indexSetting) error {
			if slices.Contains(s.Never, p) || slices.Contains(s.Queries, p) || len(s.Queries) >= maxQueryIndexes {
				return errUnchanged
			}
			s.Queries = append(s.Queries, p)
			return nil
		})
		if err != nil && !errors.Is(err, errUnchanged) && ctx.Err() == nil {
			x.Logger.Warn("cannot create an automatic index for device queries; queries on this property still work, but without the speed of an index", "path", p, "err", err)
		}
	}
}
