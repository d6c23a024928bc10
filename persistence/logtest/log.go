package logtest

import (
	"context"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// Options describe a test's log. The zero value is a log in memory, whose client calls the server
// directly, as a single node does.
type Options struct {
	// Remote makes the client use a socket and Kafka's protocol, as the nodes of a cluster do.
	Remote bool
	// Dir is a directory on the disk for the log's files. If Dir is empty, the files are in memory.
	Dir string
	// Clock is shared by the server and the client; nil is the real time.
	Clock *nodetime.Clock
	// ReadBytes is passed on to [eventlog.Options].
	ReadBytes int64

	// These fields are passed on to [logserver.Options].
	SyncWrites              bool
	Retention, Housekeeping time.Duration
	Users                   []logserver.User
	Grants                  map[string][]access.Grant
}

// Start runs a log and connects a client. Both are closed when the test ends.
func Start(t testing.TB, o Options) (*eventlog.Log, logserver.Server) {
	t.Helper()
	server := Serve(t, o)
	client := eventlog.Options{Seeds: []string{server.Addr()}, Clock: o.Clock, ReadBytes: o.ReadBytes}
	if !o.Remote {
		client.Server = server
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	log, err := eventlog.Open(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	return log, server
}

// Serve runs a log until the test ends, for tests that bring their own clients.
func Serve(t testing.TB, o Options) logserver.Server {
	t.Helper()
	options := logserver.Options{
		Dir: o.Dir, Clock: o.Clock, SyncWrites: o.SyncWrites, TrustUnknownOwners: true,
		Retention: o.Retention, Housekeeping: o.Housekeeping, Users: o.Users, Grants: o.Grants,
	}
	if o.Dir == "" {
		options.Dir, options.FS = "log", vfs.NewMem()
	}
	server, err := logserver.Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
	return server
}
