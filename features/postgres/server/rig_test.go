package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/goleak"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/session"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is a server with the real SQL engine, one place for queries, and the table readings.
type rig struct {
	pastsql.Service
	t       *testing.T
	server  *Server
	address string
	secret  string
	dir     string
	stop    func()

	users             atomic.Pointer[users.Directory]
	remote, filtered  atomic.Bool // the clients seem to be on another machine; the IP filter rejects them
	wider             atomic.Bool // readings has another column
	place             chan struct{}
	waiting, refusals chan string
}

func newRig(t *testing.T, change ...func(*Options)) *rig {
	t.Parallel()
	r := &rig{t: t, dir: t.TempDir(), place: make(chan struct{}, 1), waiting: make(chan string, 100), refusals: make(chan string, 100)}
	secret, credentials, _ := users.NewSecret(rand.Reader)
	r.secret = secret
	r.users.Store(users.NewDirectory([]users.Account{{User: users.User{Name: "ana", Role: users.Viewer}, Credentials: credentials}}))
	o := Options{
		Session: session.Options{Past: r, Catalog: catalog.New(r), Version: "test", Logger: slog.New(slog.NewTextHandler(failOnLog{t}, nil))},
		Users:   r.users.Load, CatchUp: func(context.Context) error { return nil }, Accepts: func(netip.Addr) bool { return !r.filtered.Load() },
		Refused: func(refusal ingest.Refusal) { r.refusals <- refusal.Client + ": " + refusal.Cause }, Now: time.Now,
	}
	for _, f := range change {
		f(&o)
	}
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		r.server, err = New(o)
	}
	if err != nil {
		t.Fatal(err)
	}
	r.address = socket.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { r.server.Run(ctx, []net.Listener{disguise{socket, r}}) })
	r.stop = func() { cancel(); serving.Wait() }
	t.Cleanup(func() {
		r.stop()
		for _, pool := range []*share.Pool{r.server.connections, r.server.o.Session.Memory, r.server.o.Session.Results, r.server.o.Session.Browsers} {
			if u := pool.Usage(1); u.Used != 0 || len(r.place) != 0 {
				t.Errorf("%d places of %s and %d of queries were not released", u.Used, u.Name, len(r.place))
			}
		}
	})
	return r
}

func withTLS(t *testing.T) func(*Options) {
	return func(o *Options) {
		identity, err := pki.Open(pki.Options{Dir: t.TempDir(), Names: []string{"localhost"}})
		if err != nil {
			t.Fatal(err)
		}
		o.TLS = identity.TLSConfig()
	}
}

type failOnLog struct{ t *testing.T }

func (f failOnLog) Write(line []byte) (int, error) {
	f.t.Errorf("the server has logged %s", line)
	return len(line), nil
}

type disguise struct {
	net.Listener
	rig *rig
}

type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1} }

func (d disguise) Accept() (net.Conn, error) {
	conn, err := d.Listener.Accept()
	if err == nil && d.rig.remote.Load() {
		conn = remoteConn{conn}
	}
	return conn, err
}

func (r *rig) Now() time.Time { return time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC) }

func (r *rig) Start(ctx context.Context, t pastsql.Task) (context.Context, pastsql.Place, error) {
	select {
	case r.place <- struct{}{}:
		return ctx, place{rig: r}, nil
	default:
		r.waiting <- fmt.Sprint(t.Text, " ", t.Timeout)
	}
	select {
	case r.place <- struct{}{}:
		return ctx, place{rig: r}, nil
	case <-ctx.Done():
		r.waiting <- "gave up"
		return ctx, nil, ctx.Err()
	}
}

type place struct {
	pastsql.Place
	rig *rig
}

func (p place) Options(bool) past.Options { return past.Options{ScratchDir: p.rig.dir} }
func (p place) Release()                  { <-p.rig.place }

func (p place) Run(ctx context.Context, q *past.Query, r pastsql.Request) (past.Stats, error) {
	return q.Run(ctx, past.Options{To: r.ToMillis(), Measured: r.Measured, Values: r.Values, Warn: r.Warn, ScratchDir: p.rig.dir})
}

func (r *rig) Sources(context.Context, users.User) ([]string, error) {
	return []string{"readings"}, nil
}

func (r *rig) Describe(context.Context, users.User, string) (t sql.SourceTable, _ error) {
	t.Columns = []sql.Column{{Name: "id", Type: syntax.TypeText}, {Name: "t", Type: syntax.TypeDouble}, {Name: "rare"}}
	for i, v := range []windows.Value{windows.BigintOf(20), windows.StringOf("n/a"), windows.StringOf("21.5"), windows.BitOf(true)} {
		t.Rows = append(t.Rows, []windows.Value{windows.StringOf("abcd"[i : i+1]), v, windows.BigintOf(int64(i))})
	}
	if r.wider.Load() {
		t.Columns[2].Name = "renamed"
	}
	return t, nil
}

// tool is a client that keeps its notices.
type tool struct {
	*pgx.Conn
	t       *testing.T
	notices []string
}

func (r *rig) dial(options string) (*tool, error) {
	host, port, _ := net.SplitHostPort(r.address)
	c, err := pgx.ParseConfig(fmt.Sprintf("host=%s port=%s user=ana password=%s dbname=any sslmode=disable %s", host, port, r.secret, options))
	if err != nil {
		r.t.Fatal(err)
	}
	client := &tool{t: r.t}
	c.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { client.notices = append(client.notices, n.Code) }
	if client.Conn, err = pgx.ConnectConfig(r.t.Context(), c); err == nil {
		r.t.Cleanup(func() { client.PgConn().Conn().Close() })
	}
	return client, err
}

func (r *rig) connect() *tool {
	r.t.Helper()
	c, err := r.dial("")
	if err != nil {
		r.t.Fatal(err)
	}
	return c
}

// codeOf returns the SQLSTATE and position of an error, or "" for nil.
func codeOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return strings.TrimSuffix(fmt.Sprint(e.Code, "@", e.Position), "@0")
	} else if err != nil {
		return err.Error()
	}
	return ""
}

// ask returns the rows or else the tag of each statement, the error, the notices, and the transaction's state.
func (c *tool) ask(text string) string {
	c.notices = nil
	results, err := c.PgConn().Exec(c.t.Context(), text).ReadAll()
	var answer []string
	for _, r := range results {
		if r.Rows != nil {
			answer = append(answer, fmt.Sprintf("%s", r.Rows))
		} else if r.Err == nil {
			answer = append(answer, r.CommandTag.String())
		}
	}
	answer = append(append(answer, codeOf(err)), c.notices...)
	return strings.Join(strings.Fields(strings.Join(answer, " ")+" "+string(c.PgConn().TxStatus())), " ")
}
