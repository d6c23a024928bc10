//go:build unix

package listen

import (
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gemello/gemello/api"
)

func TestTooManyOpenFilesNamesTheRemedy(t *testing.T) {
	f := &fileLimit{most: 1024, Connections: 100_000}
	start := time.Now()
	if c := f.Component(start); c.State != api.Available || !strings.Contains(c.Cause, "limits.connections") || c.Next == "" {
		t.Errorf("a limit that is short of the configured: %+v", c)
	}
	closed := &net.OpError{Op: "accept", Err: net.ErrClosed}
	if err := f.note(closed, start); !errors.Is(err, closed) {
		t.Errorf("another error has become %v", err)
	}
	err := f.note(&net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", unix.EMFILE)}, start)
	if !strings.Contains(err.Error(), "too many open files") || !strings.Contains(err.Error(), "ulimit -n") {
		t.Errorf("error %v", err)
	}
	// Servers go on after an error that is temporary, and end with any other.
	if n := net.Error(nil); !errors.As(err, &n) || !n.Temporary() || !errors.Is(err, unix.EMFILE) { //nolint:staticcheck // what net/http asks
		t.Errorf("%v is not what servers expect", err)
	}
	if c := f.Component(start.Add(reachedFor / 2)); c.State != api.Degraded || c.Impact == "" || c.Next == "" {
		t.Errorf("at the limit: %+v", c)
	}
	if c := f.Component(start.Add(2 * reachedFor)); c.State != api.Available {
		t.Errorf("long after: %+v", c)
	}
	if c := (&fileLimit{most: 200_000, Connections: 100_000}).Component(start); c.Cause != "" {
		t.Errorf("enough files: %+v", c)
	}
}

// fullListener has no file left for a connection.
type fullListener struct{ net.Listener }

func (fullListener) Accept() (net.Conn, error) {
	return nil, &net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", unix.EMFILE)}
}

func TestAListenerWithoutFilesTellsOfIt(t *testing.T) {
	limit := newConnLimit(100_000)
	_, err := limit.wrap(fullListener{}).Accept()
	if err == nil || !strings.Contains(err.Error(), "ulimit -n") {
		t.Errorf("error %v", err)
	}
	if c := limit.Files.Component(time.Now()); c.State != api.Degraded {
		t.Errorf("health says %+v", c)
	}
}
