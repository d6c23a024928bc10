package postgres

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
)

// maxConnections is the number of connections that one sink opens on one node.
const maxConnections = 4

// begin starts every transaction. The settings are local to the transaction, and no other state
// is expected to outlive one, so the sink works through a connection pooler such as PgBouncer.
const begin = `BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL idle_in_transaction_session_timeout = '10s';
SET LOCAL TimeZone = 'UTC';
` + setLockTimeout

// setLockTimeout makes a sink that waits for a lock report it. It also limits how long other
// sessions queue behind an ALTER TABLE that is waiting.
const setLockTimeout = "SET LOCAL lock_timeout = '5s';\n"

// conn is a connection to the database.
type conn struct {
	*pgconn.PgConn
	lastUsed time.Time
	staging  string // the name of the staging table that was used last
}

// pool shares connections among the writers of a sink.
type pool struct {
	settings settings
	network  sockets.Network // nil: the machine's
	inUse    chan struct{}
	idle     chan *conn
}

func newPool(s settings) *pool {
	return &pool{settings: s, inUse: make(chan struct{}, maxConnections), idle: make(chan *conn, maxConnections)}
}

// use calls f with a connection, and rolls back the transaction that f leaves open.
func (p *pool) use(ctx context.Context, f func(*conn) error) error {
	select {
	case p.inUse <- struct{}{}:
		defer func() { <-p.inUse }()
	case <-ctx.Done():
		return explain(ctx.Err())
	}
	c, err := p.get(ctx)
	if err != nil {
		return err
	}
	err = f(c)
	// After most errors a new connection is the better choice: the address may lead to a new
	// primary server by now, and changed settings of the user apply only to new connections.
	if (err == nil || isRefusal(err)) && !c.IsClosed() && c.rollback(ctx) == nil {
		c.lastUsed = time.Now()
		p.idle <- c
	} else {
		c.close()
	}
	return p.conceal(explain(err))
}

// conceal removes the password from an error that quotes the server.
func (p *pool) conceal(err error) error { return redact.Error(err, p.settings["password"]) }

func (p *pool) get(ctx context.Context) (*conn, error) {
	for c := p.takeIdle(); c != nil; c = p.takeIdle() {
		// The server or a firewall may have closed a connection that was idle for a while.
		if time.Since(c.lastUsed) < time.Second || c.Ping(ctx) == nil {
			return c, nil
		}
		c.close()
	}
	config, err := p.settings.config()
	if err != nil {
		return nil, err
	}
	if err := p.settings.applyNetwork(config, p.network); err != nil {
		return nil, err
	}

	pg, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, redact.Error(connectError(config, err), config.Password)
	}
	return &conn{PgConn: pg}, nil
}

func (p *pool) takeIdle() *conn {
	select {
	case c := <-p.idle:
		return c
	default:
		return nil
	}
}

func (p *pool) close() {
	for c := p.takeIdle(); c != nil; c = p.takeIdle() {
		c.close()
	}
}

func (c *conn) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.Close(ctx) // the server rolls back in any case
	select {
	case <-c.CleanupDone(): // pgx cancels an interrupted statement in the background
	case <-ctx.Done():
	}
}

// exec runs statements, and returns the result of the last statement.
func (c *conn) exec(ctx context.Context, sql string) (*pgconn.Result, error) {
	results, err := c.Exec(ctx, sql).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) == 0 {
		return &pgconn.Result{}, nil
	}
	return results[len(results)-1], nil
}

// run runs statements that have no result.
func (c *conn) run(ctx context.Context, sql string) error {
	_, err := c.exec(ctx, sql)
	return err
}

// holds evaluates a condition after running the statements in before.
func (c *conn) holds(ctx context.Context, before, condition string) (bool, error) {
	result, err := c.exec(ctx, before+"SELECT WHERE "+condition)
	return err == nil && result.CommandTag.RowsAffected() == 1, err
}

func (c *conn) rollback(ctx context.Context) error {
	if c.TxStatus() == 'I' {
		return nil
	}
	return c.run(ctx, "ROLLBACK")
}

// identifier quotes the name of a table or a column.
func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// literal quotes a string. The result does not depend on standard_conforming_strings.
func literal(text string) string {
	return `E'` + strings.ReplaceAll(strings.ReplaceAll(text, `\`, `\\`), `'`, `''`) + `'`
}

// hash returns a number that is not negative, for use as the key of an advisory lock. Nodes of
// different versions must compute the same keys.
func hash(parts ...string) int64 {
	h := fnv.New64a()
	h.Write([]byte("gemello\x00" + strings.Join(parts, "\x00")))
	return int64(h.Sum64() >> 1)
}

// lock returns the statement that takes an advisory lock until the transaction ends.
func lock(key int64) string { return fmt.Sprintf("SELECT pg_advisory_xact_lock(%d);\n", key) }
