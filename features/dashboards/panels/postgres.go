package panels

import (
	"context"

	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
)

// tables returns what the names after FROM mean.
func (j *Job) tables(ctx context.Context) func(name string) (sql.SourceTable, error) {
	if j.IsPostgres() {
		return pastsql.TypedTables(ctx, j.Past, j.User)
	}
	return pastsql.Tables(ctx, j.Past, j.User)
}

// rendering returns how the job's kind of panel needs the values of PostgreSQL's dialect.
func (j *Job) rendering() pastsql.Rendering {
	draws := j.Kind.OverTime() || j.Kind == definition.Bar || j.Kind == definition.Gauge
	return pastsql.Rendering{Zone: j.Zone, Instants: j.Kind.OverTime(), Seconds: draws, QuoteLarge: !draws}
}

// renderingPlace runs queries in PostgreSQL's dialect.
type renderingPlace struct {
	pastsql.Place
	how pastsql.Rendering
}

func (p renderingPlace) Run(ctx context.Context, q *past.Query, r pastsql.Request) (past.Stats, error) {
	return p.Place.Run(ctx, q, p.how.Apply(q, r))
}
