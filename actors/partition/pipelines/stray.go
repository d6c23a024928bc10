package pipelines

import (
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// A topic's records are spread over its partitions by their keys, and each
// partition computes its groups alone. A record strays when its key is not the
// column that the query groups by: others of its group may lie elsewhere, and
// the group then has a row in each of those partitions.

// strays reports whether the record in env does. Keys that are numbers are
// compared as text.
func strays(q *sql.Query, env *sql.Env, key []byte) bool {
	return differs(q.Keys[q.PartitionKeyIndex()].Eval(env), key)
}

// differs reports whether a value is not the key of its record.
func differs(v windows.Value, key []byte) bool {
	switch v.Kind() {
	case windows.String:
		return len(key) == 0 || v.Str() != partition.Text(key)
	case windows.Bigint:
		var digits [20]byte
		return string(strconv.AppendInt(digits[:0], v.Bigint(), 10)) != partition.Text(key)
	}
	return true
}

// StrayCheck looks through records of a topic before a pipeline reads it.
type StrayCheck struct {
	query   *sql.Query
	key     *sql.Expr // that must equal the key of a record
	scanner *sql.Scanner
	format  payload.Format
	decoder payload.Decoder
	strays  int
}

// NewStrayCheck makes the check of a definition; it is nil where no group can
// be split: without windows and DEDUPLICATE BY, and where the queries read the hub's devices. Of several
// queries on topics it looks at the first.
func NewStrayCheck(d *Definition, schemas payload.Schemas) (*StrayCheck, error) {
	queries, err := Compile(d, false)
	check := func(q *sql.Query, key *sql.Expr) *StrayCheck {
		return &StrayCheck{query: q, key: key, scanner: sql.NewScanner(q), format: payload.NewFormat(d.Payload()).WithSchemas(schemas)}
	}
	for _, q := range sql.Leaves(queries) {
		if !q.FromDevices && q.Dedup != nil && q.Dedup.PartitionKey != nil {
			return check(q, q.Dedup.PartitionKey), nil
		}
	}
	for _, q := range queries {
		if !q.FromDevices && q.PartitionKeyIndex() >= 0 {
			return check(q, q.Keys[q.PartitionKeyIndex()]), nil
		}
	}
	return nil, err
}

// Look takes a record into account. Of a record with several events, it looks at the first.
func (c *StrayCheck) Look(r *partition.Record) {
	env := c.scanner.Env(0)
	c.decoder.Scan(&c.format, r.Value, c.scanner, &sql.Envelope{Enqueued: r.Arrival, Key: r.Key}, func() bool {
		if c.counts(env) && differs(c.key.Eval(env), r.Key) {
			c.strays++
		}
		return false
	})
}

// counts reports whether the partition of the record in env can affect the rows.
func (c *StrayCheck) counts(env *sql.Env) bool {
	if c.Dedups() && len(c.query.Dedup.Key(nil, env)) > 0 {
		return true
	}
	return c.query.PartitionKeyIndex() >= 0 && c.query.Accept(env)
}

// Dedups reports whether the query has DEDUPLICATE BY.
func (c *StrayCheck) Dedups() bool { return c.query.Dedup != nil }

// Source is the topic that the query reads.
func (c *StrayCheck) Source() string { return c.query.Source }

// Strays counts the records seen that stray.
func (c *StrayCheck) Strays() int { return c.strays }
