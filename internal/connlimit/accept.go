package connlimit

import (
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// Accept passes on the connections of a listener. It returns nil once stop is closed, and the error
// of a listener that was closed before.
func Accept(l net.Listener, stop <-chan struct{}, log *slog.Logger, begin func(net.Conn)) error {
	retry := pause.Backoff{First: 5 * time.Millisecond, Max: time.Second}
	for {
		nc, err := l.Accept()
		if err == nil {
			retry.Reset()
			begin(nc)
			continue
		}
		select {
		case <-stop:
			return nil
		default:
		}
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		// Out of files or memory: wait for some connection to end.
		wait := retry.Next()
		log.Error("cannot accept a client connection; the node will try again, but check its open file limit and memory", "err", err, "retry", wait)
		select {
		case <-stop:
			return nil
		case <-time.After(wait):
		}
	}
}
