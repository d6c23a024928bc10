package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
)

// Options are the dependencies of a sink.
type Options struct {
	// Columns returns the columns that the queries give the topic. nil: all types are inferred
	// from the rows.
	Columns func() []rows.Column
	// Queries returns the queries that write the topic. It may be nil.
	Queries func() []*sql.Query
	// Logger receives each warning once. nil: warnings are only returned by Warnings.
	Logger *slog.Logger
	// Network leads to the database; nil is the machine's.
	Network sockets.Network
}

// Sink writes rows to one table.
type Sink struct {
	o            Options
	pool         *pool
	name         tableName
	key          []string
	overrides    []rows.Column
	fromStart    bool
	hasDateStyle bool      // the URL says whether the day or the month comes first
	batches      sync.Pool // of *batch

	mu       sync.Mutex
	warnings []string
}

// New validates a definition and returns its sink. It does not connect to the database.
func New(def definition.Sink, o Options) (*Sink, error) {
	settings, err := parseURL(def.Postgres)
	if err != nil {
		return nil, err
	}
	s := &Sink{o: o, pool: newPool(settings), key: def.Key, fromStart: def.From == "" || def.From == "start"}
	s.pool.network = o.Network
	s.hasDateStyle = settings.setsDateStyle()
	s.batches.New = func() any { return new(batch) }
	if s.name, err = parseTableName(def.Table, def.Topic); err != nil {
		return nil, err
	}
	if s.overrides, err = rows.ParseColumns(def.Columns); err != nil {
		return nil, err
	}
	for _, c := range s.overrides {
		if !isValidName(c.Name) {
			return nil, fmt.Errorf("%.80q in --columns cannot be the name of a column; a name must have 1 to %d bytes", c.Name, maxNameBytes)
		}
	}
	for i, name := range s.key {
		if !isValidName(name) || isReserved(name) {
			return nil, fmt.Errorf("%.80q in --key cannot be the name of a key column; a name must have 1 to %d bytes and must not be %s, %s or %s", name, maxNameBytes, rows.OtherColumn, revisionColumn, labelColumn)
		}
		if slices.ContainsFunc(s.key[:i], func(other string) bool { return strings.EqualFold(name, other) }) {
			return nil, fmt.Errorf("column %q is listed twice in --key; remove one of the entries", name)
		}
	}
	return s, nil
}

// Limits implements sinks.Sink. The batches are large because each one waits for a commit.
func (s *Sink) Limits() sinks.Limits {
	return sinks.Limits{Records: 10_000, Bytes: 4 << 20, Timeout: time.Minute}
}

// Close implements sinks.Sink.
func (s *Sink) Close() { s.pool.close() }

// declared returns the columns that the queries and the user name.
func (s *Sink) declared() []rows.Column {
	var columns []rows.Column
	if s.o.Columns != nil {
		columns = s.o.Columns()
	}
	columns = rows.Override(columns, s.overrides)
	for _, name := range s.key {
		if rows.Index(columns, name) < 0 {
			columns = append(columns, rows.Column{Name: name})
		}
	}
	return columns
}

// queries returns the queries that write the topic.
func (s *Sink) queries() []*sql.Query {
	if s.o.Queries == nil {
		return nil
	}
	return s.o.Queries()
}

// Check implements sinks.Sink. It tries what a writer needs in a transaction that it rolls back.
func (s *Sink) Check(ctx context.Context) error {
	return s.pool.use(ctx, func(c *conn) error {
		t, err := readTable(ctx, c, s.name)
		if err != nil {
			return err
		}
		if err := c.run(ctx, begin); err != nil {
			return err
		}
		positions := positionsOf(t)
		if err := positions.create(ctx, c); err != nil {
			return err
		}
		if err := positions.check(ctx, c); err != nil {
			return err
		}
		if !t.exists {
			return checkCreate(ctx, c, t)
		}
		return s.checkTable(ctx, c, t)
	})
}

func checkCreate(ctx context.Context, c *conn, t *table) error {
	allowed, err := c.holds(ctx, "", "has_schema_privilege("+literal(t.name.schema)+", 'CREATE')")
	if err == nil && !allowed {
		err = fmt.Errorf("table %s does not exist, and the sink's user may not create it; create the table, or grant CREATE on the schema", t.name)
	}
	return err
}

func (s *Sink) checkTable(ctx context.Context, c *conn, t *table) error {
	key, err := t.keyColumns(s.key)
	if err != nil {
		return err
	}
	probe := key
	for _, declared := range s.declared() {
		switch col := t.column(declared.Name); {
		case col != nil && !col.generated:
			s.warnOfType(t, col)
			if !slices.Contains(probe, col) {
				probe = append(slices.Clip(probe), col)
			}
		case !t.ours:
			s.warnOfMember(t, declared.Name)
		}
	}
	for _, override := range s.overrides {
		if col := t.column(override.Name); col != nil && col.class.rowsType() != override.Type {
			s.warn("column %q already exists with type %s, which --columns does not change; use ALTER TABLE", col.name, col.typeName)
		}
	}
	// The plan of an insert is checked for privileges and for a unique index on the key.
	i := insert{table: t, key: key}
	err = c.run(ctx, fmt.Sprintf("EXPLAIN INSERT INTO %s AS target %s SELECT %s FROM (SELECT %s) AS probe%s",
		t.name, columnList(probe), names(probe), nulls(probe), i.onConflict(probe)))
	if err == nil && len(key) > 0 {
		err = i.checkNotDeferrable(ctx, c)
	}
	if err == nil && i.needsStaging() {
		err = c.run(ctx, "CREATE TEMPORARY TABLE gemello_probe ()")
	}
	return i.explain(err)
}

func nulls(columns []*column) string {
	return join(columns, func(c *column) string { return "NULL::" + c.typeName + " AS " + identifier(c.name) })
}
