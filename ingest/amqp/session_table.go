package amqp

import (
	"iter"

	"github.com/gemello/gemello/internal/rowtable"
)

// sessionTable has the sessions of a connection by their identities. Unlike a map, it needs no pointer
// for a key. The zero value is empty.
type sessionTable struct {
	rows rowtable.Table[*deviceSession]
}

// get returns nil if the identity has no session.
func (t *sessionTable) get(id identity) *deviceSession {
	// An invalid device ID may contain a slash, and then looks like the key of a module.
	if d := t.rows.Get(id.String()); d != nil && (*d).id == id {
		return *d
	}
	return nil
}

func (t *sessionTable) put(d *deviceSession) { t.rows.Put(d.id.String(), d, "") }

// remove does nothing if another session has taken the place of d.
func (t *sessionTable) remove(d *deviceSession) {
	if t.get(d.id) == d {
		t.rows.Delete(d.id.String())
	}
}

func (t *sessionTable) all() iter.Seq[*deviceSession] {
	return func(yield func(*deviceSession) bool) {
		for _, d := range t.rows.All() {
			if !yield(*d) {
				return
			}
		}
	}
}
