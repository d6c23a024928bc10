package pause

import (
	"context"
	"time"
)

// For waits for d and reports whether ctx is still alive.
func For(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}

// Until returns when state is ok, or with the error of ctx. It asks again each time that the
// channel is closed which came with the last answer.
func Until(ctx context.Context, state func() (ok bool, changed <-chan struct{})) error {
	for {
		ok, changed := state()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Wake puts a token into a channel with room for one token, unless the channel has a token already. It
// never blocks.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
