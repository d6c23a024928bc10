package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/internal/dev/pgserver"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/rows"
)

// All tests share one server, and each test has its own user and schema.
var (
	server      *pgserver.Server
	startServer = sync.OnceValue(func() (err error) {
		server, err = pgserver.New(context.Background(), pgserver.Options{})
		return err
	})
	users atomic.Int32
)

func TestMain(m *testing.M) {
	m.Run()
	if server != nil {
		server.Close()
	}
}

type rig struct {
	*testing.T
	user     string // also the name of the schema
	def      definition.Sink
	declared []rows.Column
	sinkID   string
	letters  sync.Map // from the offset of a dead letter to its reason
}

const password = "s3cret/word"

// newRig runs the statements as a user who owns one schema and has no other privileges.
func newRig(t *testing.T, statements ...string) *rig {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: starts PostgreSQL")
	}
	if err := startServer(); errors.Is(err, pgserver.ErrNotInstalled) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	r := &rig{T: t, user: fmt.Sprint("u", users.Add(1)), sinkID: "first"}
	r.def = definition.Sink{Topic: "t", Postgres: fmt.Sprintf("postgres://%s:s3cret%%2Fword@%s/postgres", r.user, server.Address())}
	r.sql(fmt.Sprintf("CREATE USER %s PASSWORD '%s'; CREATE SCHEMA AUTHORIZATION %[1]s; SET ROLE %[1]s; %[3]s", r.user, password, strings.Join(statements, ";")))
	return r
}

// sql runs statements as the superuser, and returns the rows as "a|b; c|d".
func (r *rig) sql(statements string) string {
	r.Helper()
	result, err := server.Query(r.Context(), "SET search_path = "+r.user+";"+statements)
	if err != nil {
		r.Fatalf("%s: %v", statements, err)
	}
	var lines []string
	for _, row := range result {
		lines = append(lines, strings.Join(row, "|"))
	}
	return strings.Join(lines, "; ")
}

func (r *rig) expect(query, want string) {
	r.Helper()
	if got := r.sql(query); got != want {
		r.Errorf("%s\n got %s\nwant %s", query, got, want)
	}
}

const columnsOfT = "SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum"

func (r *rig) sink() *Sink {
	r.Helper()
	s, err := New(r.def, Options{Columns: func() []rows.Column { return r.declared }})
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(s.Close)
	return s
}

func (r *rig) partition(number int) sinks.Partition {
	return sinks.Partition{
		HubID: "hub", Sink: "it's", SinkID: r.sinkID, Topic: "t", TopicID: [16]byte{1}, Number: int32(number),
		DeadLetter: func(_ context.Context, record *sinks.Record, cause error) error {
			r.letters.Store(record.Offset, cause)
			return nil
		},
	}
}

// testWriter writes each batch at the offset where the previous one ended.
type testWriter struct {
	*writer
	r *rig
}

func (r *rig) open(s *Sink, partition int) testWriter {
	r.Helper()
	w, err := s.Open(r.Context(), r.partition(partition))
	if err != nil {
		r.Fatal(err)
	}
	w.(*writer).maxSifted = 0 // a bad row refuses a small batch as it does a large one
	return testWriter{w.(*writer), r}
}

// try writes records. A value such as `2 {"n":1}` has the revision 2.
func (w testWriter) try(values ...string) error {
	b := sinks.Batch{From: max(w.offset, 0)}
	b.Next = b.From + int64(len(values))
	for i, value := range values {
		record := &sinks.Record{Offset: b.From + int64(i), Value: []byte(value)}
		if revision, rest, ok := strings.Cut(value, " {"); ok && len(revision) == 1 {
			record.Value, record.Headers = []byte("{"+rest), []eventlog.Header{{Key: "rev", Value: []byte(revision)}}
		}
		b.Records = append(b.Records, record)
	}
	return w.Write(w.r.Context(), b)
}

func (w testWriter) write(values ...string) {
	w.r.Helper()
	if err := w.try(values...); err != nil {
		w.r.Fatal(err)
	}
}

func (r *rig) expectError(err error, refused bool, want string) {
	r.Helper()
	if err == nil || isRefusal(err) != refused || !strings.Contains(err.Error(), want) ||
		strings.Contains(err.Error(), "s3cret") || strings.Contains(err.Error(), "\n") {
		r.Errorf("got %v (refused: %t), want one line with %q (refused: %t)", err, isRefusal(err), want, refused)
	}
}

func (r *rig) expectWarning(s *Sink, want string) {
	r.Helper()
	if got := strings.Join(s.Warnings(), "\n"); !strings.Contains(got, want) {
		r.Errorf("the warnings lack %q:\n%s", want, got)
	}
}
