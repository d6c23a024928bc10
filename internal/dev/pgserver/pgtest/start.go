package pgtest

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gemello/gemello/internal/dev/pgserver"
)

// Start starts an empty server that ends with the test, and returns a connection to that server. It skips the
// test with -short, or if PostgreSQL is not installed.
func Start(t *testing.T) *pgconn.PgConn {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: starts PostgreSQL")
	}

	server, err := pgserver.New(t.Context(), pgserver.Options{})
	if errors.Is(err, pgserver.ErrNotInstalled) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)

	conn, err := server.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Conn().Close() })
	return conn
}
