package panels

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
)

// maxDated is the number of devices up to which a number shows the age of its latest values. Queries
// cannot read that age, so each device costs a request.
const maxDated = 100

// receivedAt returns when the oldest of the latest values behind a query's first row arrived. It returns
// the zero time if there are no such values, or too many.
func (j *Job) receivedAt(ctx context.Context, q *query.Query) (oldest time.Time, err error) {
	var paths [][]query.Step
	for _, item := range q.Items {
		if item.Path != nil && item.Path.Field() == query.FieldLatest {
			paths = append(paths, item.Path.Steps[1:])
		}
	}
	if len(paths) == 0 || q.From != query.Devices || q.GroupBy != nil {
		return oldest, nil
	}
	ids, err := j.devicesBehind(ctx, *q)
	if err != nil || len(ids) > maxDated {
		return oldest, err
	}
	for _, id := range ids {
		report, err := j.Latest(ctx, device.Ref{Device: id})
		if err != nil {
			return time.Time{}, err
		}
		for _, f := range report.Values.Fields() {
			if slices.ContainsFunc(paths, func(path []query.Step) bool { return overlaps(path, f) }) && (oldest.IsZero() || f.Time.Before(oldest)) {
				oldest = f.Time
			}
		}
	}
	return oldest, nil
}

// devicesBehind returns the devices that make up a query's first row. It stops above maxDated devices.
func (j *Job) devicesBehind(ctx context.Context, q query.Query) (ids []string, err error) {
	column, err := query.Parse("SELECT deviceId AS datedDevice FROM devices")
	if err != nil {
		return nil, err
	}
	limit := 1
	if q.Aggregates() {
		limit, q.Items, q.OrderBy, q.Top = maxDated+1, nil, nil, 0
	}
	q.Items = slices.Concat(q.Items, column.Items)
	for next := new(query.Cursor); next != nil && len(ids) < limit; {
		page, err := j.Fleet.Query(ctx, &q, *next, limit-len(ids))
		if err != nil {
			return nil, err
		}
		for _, row := range page.Rows {
			var found struct{ DatedDevice string }
			if err := json.Unmarshal(row, &found); err != nil {
				return nil, err
			}
			ids = append(ids, found.DatedDevice)
		}
		next = page.Next
	}
	return ids, nil
}

// overlaps reports whether a path leads to a field, into the field, or to an object that has the field.
func overlaps(path []query.Step, f latest.Field) bool {
	n := min(len(path), len(f.Names))
	return slices.EqualFunc(path[:n], f.Names[:n], func(s query.Step, name string) bool { return s.Name == name })
}
