package connlimit

import (
	"errors"
	"log/slog"
	"net"
	"time"
)

// Accept passes on the connections of a listener. It returns nil once stop is closed, and the error
// of a listener that was closed before.
func Accept(l net.Listener, stop <-chan struct{}, log *slog.Logger, begin func(net.Conn)) error {
	for pause := time.Duration(0); ; {
		nc, err := l.Accept()
		if err == nil {
			pause = 0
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
		pause = min(max(2*pause, 5*time.Millisecond), time.Second)
		log.Error("cannot accept a client connection; the node will try again, but check its open file limit and memory", "err", err, "retry", pause)
		select {
		case <-stop:
			return nil
		case <-time.After(pause):
		}
	}
}
