package agedsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/internal/dev/pgserver"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// repairPeriod reaches back beyond all readings.
	repairPeriod = "7d"
	importSize   = 10 // readings
)

// features returns the pipelines of the chain, each writer before its reader.
func (c meterChain) features() []feature {
	short, long := windowSQL(verify.Window{Size: c.short, Hop: c.short}), windowSQL(verify.Window{Size: c.long, Hop: c.long})
	first := fmt.Sprintf(`SELECT deviceId AS k, plant, COUNT(*) AS n, INCREASE(%s.energy * gain) AS s, System.Timestamp() AS at {into}
		FROM devices TIMESTAMP BY %s GROUP BY deviceId, plant, %s`, c.name, c.timestamp, short)
	hold := fmt.Sprintf(" HOLD Duration(second, %g)", c.hold.Seconds())
	sums := "SUM(n) AS n, SUM(s) AS s, System.Timestamp() AS at {into} FROM [{prefix}" + c.name
	all := []feature{
		{name: "short", model: c.shortTotals, query: first + hold},
		{name: "gaps", model: c.gaps, query: first + " HAVING COUNT(*) = 0" + hold},
		{name: "long", model: c.longTotals(byDevice), query: "SELECT k, plant, " + sums + "-short] TIMESTAMP BY [at] GROUP BY k, plant, " + long},
		{name: "plants", model: c.longTotals(byPlant), query: "SELECT plant AS k, " + sums + "-long] TIMESTAMP BY [at] GROUP BY plant, " + long},
	}
	for i := range all {
		all[i].name = c.name + "-" + all[i].name
		all[i].settings = object{"repair": repairPeriod}
	}
	return all
}

// createRepaired creates the pipelines with repair. Each gets a dashboard and a keyed PostgreSQL table.
func (r *run) createRepaired(ctx context.Context) (err error) {
	r.database, err = pgserver.New(ctx, pgserver.Options{})
	if errors.Is(err, pgserver.ErrNotInstalled) {
		fmt.Fprintln(r.o.Out, "PostgreSQL is not installed, so the test does not check keyed tables")
	} else if err != nil {
		return err
	}
	for _, c := range meterChains() {
		r.repaired = append(r.repaired, c.features()...)
	}
	for _, f := range r.repaired {
		if err := r.createWithReaders(ctx, &f); err != nil {
			return fmt.Errorf("cannot set up the feature %s: %w", f.name, err)
		}
	}
	return nil
}

func (r *run) createWithReaders(ctx context.Context, f *feature) error {
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: r.topic(f.name), Partitions: 2, Retention: 30 * day}); err != nil {
		return err
	}
	if err := r.applyPipeline(ctx, f, 1); err != nil {
		return err
	}
	dashboard := object{"range": repairPeriod, "panels": []object{{"kind": "table", "title": "Rows", "sql": r.tableQuery(f.name)}}}
	if err := r.hub.Call(ctx, http.MethodPut, "/dashboards/"+f.name, nil, dashboard, nil); err != nil || r.database == nil {
		return err
	}
	sink := object{"topic": r.topic(f.name), "postgres": r.database.URL(), "table": tableName(f.name), "key": []string{"k", "at"}}
	return r.hub.Call(ctx, http.MethodPut, "/sinks/"+f.name, nil, sink, nil)
}

// importReadings adds old readings to the history. The next incident finds their repairs pending.
func (r *run) importReadings(ctx context.Context, random *rand.Rand) error {
	var readings []object
	for range importSize {
		s := r.devices[random.IntN(len(r.devices))]
		m := message{ID: fmt.Sprint("imported/", len(r.imported)), Plant: s.plant(), Gain: 1, Old: oldReading(random), device: s.name}
		r.imported = append(r.imported, m)
		readings = append(readings, object{"deviceId": s.name, "time": m.Old.Time, "body": m})
	}
	return r.hub.Call(ctx, http.MethodPost, "/history/import", nil, object{"readings": readings}, nil)
}

// flushHistory makes the history copy the messages before they expire. On its own, the history would
// count on a retention of hours.
func (r *run) flushHistory(ctx context.Context) error {
	if r.verdict.Age-r.flushed < retention/2 {
		return nil
	}
	r.flushed = r.verdict.Age
	return r.hub.Call(ctx, http.MethodPost, "/history/flush", nil, nil, nil)
}

// judgeRepairs waits until every reader has the tables of punctual delivery, and then repairs them again.
// The devices must have stopped.
func (r *run) judgeRepairs(ctx context.Context) error {
	for _, f := range r.repaired {
		for _, reader := range r.tableReaders() {
			err := r.await(ctx, &r.verdict.Wrong, func(ctx context.Context) ([]string, error) { return r.compareTable(ctx, &f, reader) })
			if err != nil {
				return err
			}
		}
	}
	for _, f := range r.repaired {
		if err := r.repairAgain(ctx, f.name); err != nil {
			return err
		}
	}
	if r.verdict.Updated == 0 {
		return errors.New("the test proves nothing about repairs, because the messages have caused none")
	}
	return nil
}

// compareTable describes how the rows of a reader differ from the model.
func (r *run) compareTable(ctx context.Context, f *feature, reader tableReader) ([]string, error) {
	rows, err := reader.read(ctx, f.name)
	if err != nil {
		return []string{fmt.Sprintf("%s: cannot read %s: %v", f.name, reader.name, err)}, nil
	}
	if err := errors.Join(r.read(ctx), r.countRepairs(ctx, f.name)); err != nil {
		return nil, err
	}
	until := r.end
	if n := len(rows); n > 0 && n == reader.limit && !rows[n-1].At.After(until) {
		until = rows[n-1].At.Add(-time.Millisecond)
	}
	found := differences(rows, f.model(slices.Concat(r.messages, r.imported)), until)
	if len(found) == 0 {
		return nil, nil
	}
	return []string{fmt.Sprintf("%s: in %s, %s (%d differences in all)", f.name, reader.name, found[0], len(found))}, nil
}

// differences compares the rows up to a time with a model's.
func differences(rows []row, want table, until time.Time) (found []string) {
	seen := map[rowID]bool{}
	for _, r := range rows {
		id := idOf(r.Key, r.At)
		total, expected := want[id]
		switch {
		case r.At.After(until):
		case seen[id]:
			found = append(found, fmt.Sprintf("%s appears twice", id))
		case !expected:
			found = append(found, fmt.Sprintf("%s should not exist", id))
		case r.values != total:
			found = append(found, fmt.Sprintf("%s has %+v instead of %+v", id, r.values, total))
		}
		seen[id] = true
	}
	for id := range want {
		if !seen[id] && id.at <= until.UnixMilli() {
			found = append(found, fmt.Sprintf("%s is missing", id))
		}
	}
	slices.Sort(found)
	return found
}

// countRepairs counts the rows that repairs have written since the last call.
func (r *run) countRepairs(ctx context.Context, name string) error {
	return r.readTopic(ctx, r.topic(name), func(record *eventlog.Record) error {
		switch string(eventlog.HeaderValue(record, "kind")) {
		case "update":
			r.verdict.Updated++
		case "delete":
			r.verdict.Withdrawn++
		}
		return nil
	})
}

// repairAgain checks that a repair of a right table writes nothing.
func (r *run) repairAgain(ctx context.Context, name string) error {
	v := &r.verdict
	if err := r.countRepairs(ctx, name); err != nil {
		return err
	}
	if err := r.requestRepair(ctx, name); err != nil {
		return err
	}
	return r.readTopic(ctx, r.topic(name), func(record *eventlog.Record) error {
		written, err := decodeRow(record.Value)
		if err == nil && !written.At.After(r.end) {
			v.Note(&v.Repeated, "%s: a second repair has written %s", name, record.Value)
		}
		return err
	})
}

// requestRepair repairs all rows of a pipeline, and waits for the end.
func (r *run) requestRepair(ctx context.Context, name string) error {
	var repair struct {
		ID, State, Cause string
		Kept             []struct{ Reason string }
	}
	path := "/pipelines/" + name + "/repairs"
	if err := r.hub.Call(ctx, http.MethodPost, path, nil, object{"from": "-" + repairPeriod, "to": r.end}, &repair); err != nil {
		return err
	}
	return r.await(ctx, &r.verdict.Stuck, func(ctx context.Context) ([]string, error) {
		err := r.hub.Call(ctx, http.MethodGet, path+"/"+repair.ID, nil, nil, &repair)
		if repair.State != "done" || len(repair.Kept) > 0 {
			return []string{fmt.Sprintf("%s: the second repair has not checked all rows: %+v", name, repair)}, err
		}
		return nil, err
	})
}
