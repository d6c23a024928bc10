package session

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/settings"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
)

// scan is a query that needs a place, so rig.answer gives its rows.
const scan = "SELECT v FROM devices"

// rig is the client of one session, and the node around that session.
type rig struct {
	pastsql.Service
	pastsql.Place
	t       *testing.T
	session *Session
	client  *pgproto3.Frontend
	dir     string
	answer  func(context.Context, pastsql.Request) error

	log       bytes.Buffer
	lastError string
	places    sync.WaitGroup // that are taken
	failures  atomic.Int64
}

func newRig(t *testing.T) *rig {
	near, far := net.Pipe()
	near.SetDeadline(time.Now().Add(time.Minute))
	r := &rig{t: t, client: pgproto3.NewFrontend(near, near), dir: t.TempDir()}
	o := &Options{
		Past: r, Catalog: catalog.New(r), Logger: slog.New(slog.NewTextHandler(&r.log, nil)),
		Memory: share.New(share.Options{Bytes: true, Size: 2 << 20}), Results: share.New(share.Options{Bytes: true, Size: 8 << 20}),
		Parsers: share.New(share.Options{Size: 1}), Browsers: share.New(share.Options{Size: 1}),
		Count: func(failed bool) {
			if failed {
				r.failures.Add(1)
			}
		},
	}
	defaults, err := settings.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	r.session = New(o, Client{Conn: far, Settings: defaults, User: func() (users.User, error) { return users.User{Name: "ana", Role: users.Viewer}, nil }})
	var running sync.WaitGroup
	running.Go(func() { r.session.Run(context.Background(), &pgproto3.BackendKeyData{SecretKey: []byte("1234")}) })
	t.Cleanup(func() {
		near.Close()
		running.Wait()
		r.places.Wait()
		if memory, disk := o.Memory.Usage(0).Used, o.Results.Usage(0).Used; memory != 0 || disk != 0 {
			t.Errorf("the session has kept %d bytes of memory and %d on disk", memory, disk)
		}
	})
	r.receive()
	return r
}

func (r *rig) Now() time.Time            { return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC) }
func (r *rig) Options(bool) past.Options { return past.Options{ScratchDir: r.dir} }
func (r *rig) Release()                  { r.places.Done() }

func (r *rig) Start(ctx context.Context, _ pastsql.Task) (context.Context, pastsql.Place, error) {
	r.places.Add(1)
	return ctx, r, nil
}

func (r *rig) Run(ctx context.Context, q *past.Query, request pastsql.Request) (past.Stats, error) {
	if r.answer == nil { // the query generates its own rows
		return q.Run(ctx, past.Options{
			To: pastsql.Everything.ToMillis(), Measured: true, Workers: 1, MaxMemory: 64 << 20, ScratchDir: r.dir, Values: request.Values,
		})
	}
	return past.Stats{}, r.answer(ctx, request)
}

func (r *rig) Sources(context.Context, users.User) ([]string, error) { return []string{"devices"}, nil }

func (r *rig) Describe(_ context.Context, _ users.User, source string) (sql.SourceTable, error) {
	return sql.NewSourceTable(source, []sql.Column{{Name: "v", Type: syntax.TypeDouble}}), nil
}

// exchange sends messages, of which only the last may be a Query or a Sync, and returns the answers.
func (r *rig) exchange(messages ...pgproto3.FrontendMessage) string {
	r.t.Helper()
	for _, m := range messages {
		r.client.Send(m)
	}
	if err := r.client.Flush(); err != nil {
		r.t.Fatal(err)
	}
	return r.receive()
}

// receive returns the rows, the codes of errors and notices, and at last the state of the transaction.
func (r *rig) receive() string {
	r.t.Helper()
	var answers []string
	for {
		m, err := r.client.Receive()
		if err != nil {
			r.t.Fatal(err)
		}
		switch m := m.(type) {
		case *pgproto3.DataRow:
			answers = append(answers, fmt.Sprintf("%s", m.Values))
		case *pgproto3.NoticeResponse:
			answers = append(answers, m.Code)
		case *pgproto3.ErrorResponse:
			answers = append(answers, m.Code)
			r.lastError = m.Message
		case *pgproto3.ReadyForQuery:
			return strings.Join(append(answers, string(m.TxStatus)), " ")
		}
	}
}

func (r *rig) expect(query, want string) {
	r.t.Helper()
	if got := r.exchange(&pgproto3.Query{String: query}); got != want {
		r.t.Errorf("%.80s: got %.80s, want %.80s; the last error was %q", query, got, want, r.lastError)
	}
}
