package agedsim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
)

const typePath = "/types/meter"

// applyType gives all devices but the first a type with one driver.
func (r *run) applyType(ctx context.Context, gain, timestamp string) error {
	return r.hub.Call(ctx, http.MethodPut, typePath, nil, object{
		"devices": fmt.Sprintf("deviceId != '%s'", r.devices[0].name),
		"fields":  []object{{"name": "gain", "type": "integer"}},
		"drivers": []object{{"time": timestamp, "select": object{"gain": gain}}},
	}, nil)
}

// applyWrongDriver makes the energy too large, and puts the old readings into other windows.
func (r *run) applyWrongDriver(ctx context.Context) error {
	return r.applyType(ctx, "gain * 10", "DATEADD(hour, -5, old.time)")
}

// correctDriver starts a reread with the right driver. The next incident finds that reread unfinished.
func (r *run) correctDriver(ctx context.Context) error {
	rows, err := r.readHistory(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(rows, func(one row) bool { return one.S != one.N }) {
		return errors.New("the test proves nothing about rereads, because the wrong driver has read no message")
	}
	if err := r.applyType(ctx, "gain", "old.time"); err != nil {
		return err
	}
	return r.hub.Call(ctx, http.MethodPost, typePath+"/reread", nil, object{}, nil)
}

func (r *run) readHistory(ctx context.Context) ([]row, error) {
	const query = "SELECT deviceId AS k, COUNT(*) AS n, SUM(gain) AS s, $time AS at FROM devices GROUP BY deviceId, $time"
	var result struct{ Rows []row }
	err := r.hub.Call(ctx, http.MethodPost, "/sql", nil, object{"query": query, "from": repairPeriod}, &result)
	return result.Rows, err
}

// judgeReread waits for the end of the reread, and compares the history with that of a driver that was always right.
func (r *run) judgeReread(ctx context.Context) error {
	return r.await(ctx, &r.verdict.Wrong, func(ctx context.Context) (problems []string, _ error) {
		var job struct{ State, Error string }
		if err := r.hub.Call(ctx, http.MethodGet, typePath+"/reread", nil, nil, &job); job.State != "done" {
			return []string{fmt.Sprintf("the reread has not finished: %+v", job)}, err
		}
		rows, err := r.readHistory(ctx)
		err = errors.Join(err, r.read(ctx))
		want := table{}
		for _, m := range slices.Concat(r.messages, r.imported) {
			id := idOf(m.device, m.Old.Time)
			want[id] = values{N: want[id].N + 1, S: want[id].S + m.Gain}
		}
		if found := differences(rows, want, r.end); len(found) > 0 {
			problems = append(problems, fmt.Sprintf("in the history after the reread, %s (%d differences in all)", found[0], len(found)))
		}
		return problems, err
	})
}
