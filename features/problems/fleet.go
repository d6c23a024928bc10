package problems

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/problems/causes"
	"github.com/gemello/gemello/features/problems/problemapi"
)

const (
	enabled  = "status = 'enabled'"
	hasUnfit = "IS_DEFINED(latest.$unfit) AND " + enabled

	// fieldsPerQuery stays below the limit of a query's columns.
	fieldsPerQuery = 50
	// The search for the devices with stale values reads at most so many pages of so many devices.
	stalePages, pageSize = 10, 1000

	// A scan of the fleet that takes longer than slowScan is reused for scanRest times its duration, so that
	// open consoles cannot keep a large hub busy.
	slowScan, scanRest = 100 * time.Millisecond, 60
)

// fleetCache has the newest scan of the whole fleet.
type fleetCache struct {
	mu    sync.Mutex
	fleet causes.Fleet
	until time.Time
}

// readFleet finds the caller's devices with unfit or stale values.
func (s *service) readFleet(ctx context.Context, c *rest.Call, into *causes.Fleet) error {
	if c.Group != nil {
		return s.scanFleet(ctx, c, into)
	}

	s.fleet.mu.Lock()
	cached, isFresh := s.fleet.fleet, time.Now().Before(s.fleet.until)
	s.fleet.mu.Unlock()
	if isFresh {
		*into = cached
		return nil
	}

	began := time.Now()
	if err := s.scanFleet(ctx, c, into); err != nil {
		return err
	}

	// A small fleet's scan is slow only by chance, and its owner expects a repaired sensor to leave the list.
	if took := time.Since(began); took > slowScan && s.isLargeFleet(ctx) {
		s.fleet.mu.Lock()
		defer s.fleet.mu.Unlock()
		s.fleet.fleet, s.fleet.until = *into, time.Now().Add(scanRest*took)
	}
	return nil
}

func (s *service) isLargeFleet(ctx context.Context) bool {
	counts, err := s.p.Actors.Statistics(ctx)
	return err == nil && counts.Total > pageSize
}

func (s *service) scanFleet(ctx context.Context, c *rest.Call, into *causes.Fleet) error {
	var list struct {
		Types []struct {
			Fields []struct{ Name, StaleAfter string }
		}
	}
	if err := s.get(ctx, c, "types", nil, &list); err != nil || len(list.Types) == 0 {
		return err // only a type makes a value unfit or stale
	}

	canExpire := map[string]string{} // queries ignore the case of a field's name
	for _, t := range list.Types {
		for _, f := range t.Fields {
			if f.StaleAfter != "" {
				canExpire[strings.ToLower(f.Name)] = f.Name
			}
		}
	}

	scan := fleetScan{queries: s.admin.QueriesOf(c)}
	unfit, err := scan.unfit(ctx)
	if err != nil {
		return err
	}

	into.Unfit, into.Stale.Devices = unfit, map[string]causes.Fault{}
	for fields := range slices.Chunk(slices.Sorted(maps.Values(canExpire)), fieldsPerQuery) {
		if err := scan.addStale(ctx, fields, &into.Stale); err != nil {
			return err
		}
	}
	return nil
}

// fleetScan runs device queries for one caller.
type fleetScan struct{ queries api.Queries }

// fleetRow is a row of any query in this file.
type fleetRow struct {
	DeviceID string
	N        int64
	Unfit    map[string]time.Time
	Present  map[string]struct {
		Time       time.Time
		State      latest.Quality
		StaleAfter int64 // in seconds
		Stale      int64 // of an aggregate
	} `json:"$present"`
}

// each calls visit with the rows of a query, until it returns false or the pages are used up.
func (f fleetScan) each(ctx context.Context, columns, where string, pages int, visit func(*fleetRow) bool) error {
	q, err := query.Parse("SELECT " + columns + " FROM devices WHERE " + where)
	if err != nil {
		return err
	}
	q.Present = true

	var from query.Cursor
	for range pages {
		page, err := f.queries.Query(ctx, q, from, pageSize)
		if err != nil {
			return err
		}

		for _, text := range page.Rows {
			var row fleetRow
			if err := json.Unmarshal(text, &row); err != nil {
				return err
			}
			if !visit(&row) {
				return nil
			}
		}

		if page.Next == nil {
			break
		}
		from = *page.Next
	}
	return nil
}

func (f fleetScan) unfit(ctx context.Context) (causes.Sample, error) {
	found := causes.Sample{Devices: map[string]causes.Fault{}}
	err := f.each(ctx, "COUNT() AS n", hasUnfit, 1, func(row *fleetRow) bool {
		found.Total = row.N
		return true
	})
	if err != nil || found.Total == 0 {
		return found, err
	}

	return found, f.each(ctx, "deviceId, latest.$unfit AS unfit", hasUnfit, 1, func(row *fleetRow) bool {
		for _, field := range slices.Sorted(maps.Keys(row.Unfit)) {
			addFault(&found, row.DeviceID, field, row.Unfit[field], 0)
		}
		return len(found.Devices) < problemapi.MaxDevices
	})
}

// addStale adds the devices with a stale value of one of the fields. No condition selects them, but an
// aggregate counts them, so only a fleet that has some is read row by row.
func (f fleetScan) addStale(ctx context.Context, fields []string, found *causes.Sample) error {
	path := func(i int) string { return "latest." + query.LatestPath(fields[i:i+1]) }
	column := func(i int) string { return fmt.Sprintf("f%d", i) }

	var totals []string
	for i := range fields {
		totals = append(totals, "MAX("+path(i)+") AS "+column(i))
	}

	var columns, conditions []string
	err := f.each(ctx, strings.Join(totals, ", "), enabled, 1, func(row *fleetRow) bool {
		for i := range fields {
			if n := row.Present[column(i)].Stale; n > 0 {
				found.Total = max(found.Total, n)
				columns = append(columns, path(i)+" AS "+column(i))
				conditions = append(conditions, "IS_DEFINED("+path(i)+")")
			}
		}
		return true
	})
	if err != nil || len(columns) == 0 {
		return err
	}

	where := enabled + " AND (" + strings.Join(conditions, " OR ") + ")"
	err = f.each(ctx, "deviceId, "+strings.Join(columns, ", "), where, stalePages, func(row *fleetRow) bool {
		for i, field := range fields {
			if value := row.Present[column(i)]; value.State == latest.Stale {
				patience := time.Duration(value.StaleAfter) * time.Second
				addFault(found, row.DeviceID, field, value.Time.Add(patience), patience)
			}
		}
		return len(found.Devices) < pageSize
	})
	found.Total = max(found.Total, int64(len(found.Devices)))
	return err
}

func addFault(found *causes.Sample, id, field string, since time.Time, patience time.Duration) {
	fault := found.Devices[id]
	fault.Fields = append(fault.Fields, field)
	if fault.Since.IsZero() || since.Before(fault.Since) {
		fault.Since, fault.Patience = since, patience
	}
	found.Devices[id] = fault
}
