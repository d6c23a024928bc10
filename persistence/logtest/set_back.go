package logtest

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// Lossy is a log that can be set back while its client stays open.
type Lossy struct {
	*eventlog.Log
	t      testing.TB
	disk   *vfs.MemFS
	server atomic.Pointer[logserver.Server]
}

// StartLossy runs a log in memory until the test ends. report may be nil.
func StartLossy(t testing.TB, report func(eventlog.Setback)) *Lossy {
	l := &Lossy{t: t, disk: vfs.NewCrashableMem()}
	server := l.serve()
	l.server.Store(&server)
	l.Log = l.open(eventlog.Options{Seeds: []string{server.Addr()}, OnSetback: report, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, (*l.server.Load()).Addr())
	}})
	t.Cleanup(func() {
		l.Close()
		(*l.server.Load()).Close()
	})
	return l
}

// Copy copies the log, and returns a function that sets the log back to the copy. That function calls first
// with a client of the restored log, before any other client can reach that log.
func (l *Lossy) Copy() (setBack func(first func(*eventlog.Log))) {
	saved := l.disk.CrashClone(vfs.CrashCloneCfg{})
	return func(first func(*eventlog.Log)) {
		l.disk = saved
		server := l.serve()
		client := l.open(eventlog.Options{Server: server})
		defer client.Close()
		first(client)
		(*l.server.Swap(&server)).Close()
	}
}

func (l *Lossy) serve() logserver.Server {
	server, err := logserver.Start(l.t.Context(), logserver.Options{Dir: "log", FS: l.disk, SyncWrites: true, TrustUnknownOwners: true})
	if err != nil {
		l.t.Fatal(err)
	}
	return server
}

func (l *Lossy) open(o eventlog.Options) *eventlog.Log {
	log, err := eventlog.Open(l.t.Context(), o)
	if err != nil {
		l.t.Fatal(err)
	}
	return log
}

// Commit writes values to partition 0 of a topic in one transaction, with a timestamp in Unix milliseconds.
func Commit(t testing.TB, log *eventlog.Log, topic string, at int64, values ...string) {
	t.Helper()
	var records []eventlog.Record
	for _, v := range values {
		records = append(records, eventlog.Record{Topic: topic, Key: []byte("k"), Value: []byte(v), Timestamp: time.UnixMilli(at)})
	}
	term, err := log.NewTerm(t.Context(), "logtest", eventlog.TermOptions{})
	if err == nil {
		defer term.Close()
		err = term.Commit(t.Context(), records)
	}
	if err != nil {
		t.Fatal(err)
	}
}
