package rowstore

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Seen remembers the keys of a recent period. Its rows consist of a key alone, and cannot be decoded.
//
// Why not a [Map]: most keys never repeat, so each key would cost an allocation, a timer, and a
// write and a delete in the store.
type Seen struct {
	*Rows
	within windows.Tick
}

// NewSeen returns an empty set that remembers each key for the given time.
func NewSeen(s stage.Storage, within windows.Tick) *Seen { return &Seen{NewRows(s), within} }

// Repeats notes a key at the time t, and reports whether the key was already known. A time before
// Newest counts as Newest.
func (s *Seen) Repeats(key []byte, t windows.Tick) (repeats bool) {
	t = max(t, s.Newest())
	s.Expire(t)
	last := windows.Unset
	s.scan(key, windows.Unset, t, true, func(_ uint64, e entry) bool {
		repeats, last = true, e.time
		return false
	})
	if last < t {
		s.buf = append(appendUvarint(s.buf[:0], uint64(len(key))), key...)
		s.AppendEncoded(Encoded{t, s.buf})
	}
	return repeats
}

// Expire forgets the keys that cannot repeat at the time t or later.
func (s *Seen) Expire(t windows.Tick) {
	if t != windows.Unset {
		s.Drop(t - s.within)
	}
}

// Lapsed reports whether there are keys, and Expire would forget all of them.
func (s *Seen) Lapsed(t windows.Tick) bool { return !s.log.empty() && t > s.newest+s.within }

// Newest returns the time of the newest key, or Unset if there are no keys.
func (s *Seen) Newest() windows.Tick {
	if s.log.empty() {
		return windows.Unset
	}
	return s.newest
}
