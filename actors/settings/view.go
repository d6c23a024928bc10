package settings

import (
	"bytes"
	"maps"
	"sync"
)

// Source is the part of [Settings] that a View reads.
type Source interface {
	Version() uint64
	WithPrefix(prefix string) (values map[string][]byte, version uint64)
}

// View caches the decoded form of the settings whose keys have one prefix. It is safe for concurrent
// use. A view follows this node's copy of the settings, so call [Settings.CatchUp] first if you must
// see a change that another node has just made.
type View[T any] struct {
	follower follower
	decoded  T // guarded by follower.mu
}

// follower is the part of a view that is not generic, and so is compiled only once.
type follower struct {
	settings Source
	prefix   string
	decode   func(values map[string][]byte)

	mu      sync.Mutex // guards the following, and is held while decode runs
	version uint64
	values  map[string][]byte // nil before the first Get
}

// NewView returns a view of a prefix. decode receives the settings by their full keys, and must not
// modify them. It also receives its previous result, or the zero value in the first call.
func NewView[T any](s Source, prefix string, decode func(values map[string][]byte, previous T) T) *View[T] {
	v := &View[T]{follower: follower{settings: s, prefix: prefix}}
	v.follower.decode = func(values map[string][]byte) { v.decoded = decode(values, v.decoded) }
	return v
}

// Get returns the decoded settings, which the caller must not modify. It returns the same result
// until a setting with the view's prefix changes.
func (v *View[T]) Get() T {
	v.follower.mu.Lock()
	defer v.follower.mu.Unlock()

	v.follower.refresh()
	return v.decoded
}

// refresh calls decode if a setting with the prefix has changed. The lock must be held.
func (f *follower) refresh() {
	if f.values != nil && f.version == f.settings.Version() {
		return
	}

	values, version := f.settings.WithPrefix(f.prefix)
	if f.values == nil || !maps.EqualFunc(values, f.values, bytes.Equal) {
		f.decode(values)
	}
	f.values, f.version = values, version
}
