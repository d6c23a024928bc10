package logserver

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"github.com/gemello/gemello/persistence/logserver/access"
)

const otherUID = 4711

// asOtherUser makes a client whose sockets belong to another operating system user.
func asOtherUser(t *testing.T) kgo.Opt {
	t.Helper()
	if !onOtherUsersThread(func() {}) {
		t.Skip("only root can act as another user")
	}
	return kgo.Dialer(func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		onOtherUsersThread(func() { conn, err = new(net.Dialer).DialContext(ctx, network, address) })
		return conn, err
	})
}

// onOtherUsersThread calls f on a thread that ends afterwards. A new socket belongs to its thread's file system user.
func onOtherUsersThread(f func()) (ok bool) {
	done := make(chan bool)
	go func() {
		runtime.LockOSThread()
		_ = unix.Setfsuid(otherUID) // only the next call shows a failure
		now, _ := unix.SetfsuidRetUid(otherUID)
		f()
		done <- now == otherUID && os.Geteuid() != otherUID
	}()
	return <-done
}

func TestAnotherOperatingSystemUserMustSignIn(t *testing.T) {
	other := asOtherUser(t)
	var logged lockedText
	// TrustUnknownOwners must not admit an owner who is known.
	s := start(t, Options{TrustUnknownOwners: true, Logger: slog.New(slog.NewTextHandler(&logged, nil))})
	createTopic(t, s, "totals", 1)

	const attempts = refusalsPerMinute + 2
	for range attempts {
		if err := client(t, s, other, kgo.RequestRetries(0)).Ping(bounded(t)); err == nil {
			t.Fatal("another user is admitted without a password")
		}
	}
	if n := testutil.ToFloat64(s.metrics.anonymous); n != attempts {
		t.Errorf("%v refusals are counted, want %d", n, attempts)
	}
	for _, part := range []string{fmt.Sprint("runs as user ID ", otherUID), "gemello topic connect"} {
		if n := strings.Count(logged.String(), part); n != refusalsPerMinute {
			t.Errorf("%d warnings have %q:\n%s", n, part, logged.String())
		}
	}

	viewer := access.Account{Name: "ana", May: access.Read, Reads: func(string) bool { return true }}
	verifier, err := access.NewVerifier(access.ScramSHA256, "secret", []byte("0123456789abcdef"), access.MinIterations)
	if err != nil {
		t.Fatal(err)
	}
	viewer.Verifiers = map[string]access.Verifier{access.ScramSHA256: verifier}
	s.SetAccounts("hub", []access.Account{viewer})

	byName := kgo.MaxVersions(oldVersions())
	ana := client(t, s, other, byName, kgo.SASL(as256("ana", "secret")), kgo.DisableIdempotentWrite())
	expect(t, "a viewer reads", tryRead(t, ana, "totals"), nil)
	expect(t, "a viewer writes", tryProduce(t, ana, "totals"), kerr.TopicAuthorizationFailed)
	expect(t, "the log's own user writes", tryProduce(t, client(t, s, byName), "totals"), nil)
}
