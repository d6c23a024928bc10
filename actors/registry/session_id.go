package registry

import (
	"strconv"
	"strings"
	"time"
)

// defaultKeepAliveTimeout is for sessions whose name has no timeout: one and a half times
// the longest keep-alive that an SDK asks for by default.
const defaultKeepAliveTimeout = 450 * time.Second

// SessionNumber is the name of a session of this process, in a form that needs no string.
type SessionNumber struct{ sequence, seconds uint64 }

// NewSessionNumber returns a number that no other session of this process has.
func (reg *Registry) NewSessionNumber(timeout time.Duration) SessionNumber {
	return SessionNumber{reg.sessionSeq.Add(1), uint64((timeout + time.Second - 1) / time.Second)}
}

// SessionName returns a name that no other session of the hub has. It is LIFE/NUMBER/SECONDS: the process
// that has the connection, and the keep-alive timeout after which the client counts as gone. The record
// of the connection has the name, so both are known even after that process has crashed.
func (reg *Registry) SessionName(s SessionNumber) string {
	b := append(append(make([]byte, 0, 96), reg.group.Life...), '/')
	b = append(strconv.AppendUint(b, s.sequence, 10), '/')
	return string(strconv.AppendUint(b, s.seconds, 10))
}

// ProcessOf returns the process that has a session's connection, "" if its name doesn't tell.
func ProcessOf(session string) string {
	for range 2 {
		session = session[:max(0, strings.LastIndexByte(session, '/'))]
	}
	return session
}

// orphaned reports whether the process that has a session's connection is gone, and how
// long its client may take to come back.
func (reg *Registry) orphaned(id string) (timeout time.Duration, gone bool) {
	switch process := ProcessOf(id); {
	case process == reg.group.Life:
		return 0, false
	case reg.options.Alive == nil:
		return keepAliveTimeout(id), true
	default:
		return goneTimeout, !reg.options.Alive(process)
	}
}

// ProcessGone has the sessions of a process end that is not a member any more.
func (reg *Registry) ProcessGone() {
	for _, o := range reg.orphans {
		o.again.Store(true)
	}
}

// keepAliveTimeout returns the timeout in a session's name.
func keepAliveTimeout(id string) time.Duration {
	if i := strings.LastIndexByte(id, '/'); i >= 0 {
		if s, err := strconv.ParseUint(id[i+1:], 10, 31); err == nil && s > 0 {
			return time.Duration(s) * time.Second
		}
	}
	return defaultKeepAliveTimeout
}
