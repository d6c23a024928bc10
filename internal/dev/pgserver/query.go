package pgserver

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// Null is the text with which Query reports a NULL.
const Null = "NULL"

// Connect opens a connection as the superuser.
func (s *Server) Connect(ctx context.Context) (*pgconn.PgConn, error) {
	return pgconn.Connect(ctx, s.URL()+"&timezone=UTC")
}

// Query runs SQL statements on a new connection. It returns the rows of the last statement as text.
func (s *Server) Query(ctx context.Context, sql string) ([][]string, error) {
	conn, err := s.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	var rows [][]string
	for _, values := range results[len(results)-1].Rows {
		row := make([]string, len(values))
		for i, value := range values {
			if row[i] = string(value); value == nil {
				row[i] = Null
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}
