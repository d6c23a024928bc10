package verify

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

// line is how a device is connected: by one session at a time, to wherever it is sent.
type line struct {
	id  string
	key credential.Key
	at  func() *endpoint // where to connect next; nil: nowhere for now
	// hears is what the session with this number hears; nil: answers alone.
	hears func(session int) hearing
	// wait is the pause after so many attempts in a row; nil: reconnect.
	wait func(attempts int) time.Duration

	current atomic.Pointer[session]
	asked   atomic.Int64 // requests about the twin

	sessions atomic.Int64

	connecting sync.Mutex
}

// connected returns the session, trying until there is one.
func (l *line) connected(ctx context.Context) (*session, error) {
	l.connecting.Lock()
	defer l.connecting.Unlock()
	for attempts := 1; ; attempts++ {
		if s := l.current.Load(); s != nil && s.alive() {
			return s, nil
		}
		err := errNowhere
		if at := l.at(); at != nil {
			if err = l.dialLocked(ctx, at); err == nil {
				continue
			}
		}
		again := reconnect
		if l.wait != nil {
			again = l.wait(attempts)
		}
		if !pause.For(ctx, again) {
			return nil, fmt.Errorf("the simulated device cannot connect to the hub: %w", errors.Join(err, ctx.Err()))
		}
	}
}

// reconnect ends the session and makes one attempt to connect to an endpoint.
func (l *line) reconnect(ctx context.Context, at *endpoint) error {
	l.connecting.Lock()
	defer l.connecting.Unlock()
	l.leave()
	return l.dialLocked(ctx, at)
}

// dialLocked makes one attempt to begin a session. connecting must be held.
func (l *line) dialLocked(ctx context.Context, at *endpoint) error {
	h := hearing{}
	if l.hears != nil {
		h = l.hears(int(l.sessions.Load()) + 1)
	}
	s, err := dial(ctx, at, l.id, l.key, h)
	if err != nil {
		return err
	}
	l.current.Store(s)
	l.sessions.Add(1)
	return nil
}

var errNowhere = errors.New("the simulated device has no node address to connect to")

// node is the one that the device is connected to.
func (l *line) node() string {
	if s := l.current.Load(); s != nil {
		return s.node
	}
	return ""
}

// opened counts the sessions that there were.
func (l *line) opened() int { return int(l.sessions.Load()) }

// leave ends the session, so that the next one goes to where the device is sent then.
func (l *line) leave() {
	if s := l.current.Load(); s != nil {
		s.close()
		<-s.done
	}
}
