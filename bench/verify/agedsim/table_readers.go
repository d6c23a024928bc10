package agedsim

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
)

// tableReader is a way to read the newest rows of a feature.
type tableReader struct {
	name string
	read func(ctx context.Context, feature string) ([]row, error)
	// limit is the most rows that the reader returns, the oldest first, or 0.
	limit int
}

// panelRows is how many rows a dashboard's table shows.
const panelRows = 1000

func (r *run) tableReaders() []tableReader {
	readers := []tableReader{{name: "SQL", read: r.readSQL}, {name: "the dashboard", read: r.readDashboard, limit: panelRows}}
	if r.database != nil {
		readers = append(readers, tableReader{name: "PostgreSQL", read: r.readPostgres})
	}
	return readers
}

// tableQuery selects $time instead of the column at, to check that a row has the time of its window.
func (r *run) tableQuery(feature string) string {
	return "SELECT k, n, s, $time AS at FROM [" + r.topic(feature) + "] ORDER BY 4"
}

func (r *run) readSQL(ctx context.Context, feature string) ([]row, error) {
	var result struct{ Rows []row }
	err := r.hub.Call(ctx, http.MethodPost, "/sql", nil, object{"query": r.tableQuery(feature), "from": repairPeriod}, &result)
	return result.Rows, err
}

func (r *run) readDashboard(ctx context.Context, feature string) ([]row, error) {
	var data struct {
		Panels [1]struct{ Result struct{ Rows []row } }
	}
	err := r.hub.Call(ctx, http.MethodPost, "/dashboards/"+feature+"/data", nil, object{}, &data)
	return data.Panels[0].Result.Rows, err
}

func tableName(feature string) string { return strings.ReplaceAll(feature, "-", "_") }

func (r *run) readPostgres(ctx context.Context, feature string) (rows []row, err error) {
	result, err := r.database.Query(ctx, "SELECT coalesce(json_agg(t), '[]') FROM (SELECT k, n::bigint, s::bigint, at FROM "+tableName(feature)+") t")
	if err == nil {
		err = json.Unmarshal([]byte(result[0][0]), &rows)
	}
	return rows, err
}
