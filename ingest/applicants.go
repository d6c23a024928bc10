package ingest

import (
	"slices"
	"sync"

	"github.com/gemello/gemello/device/enrollment"
)

// MaxApplicantsPerID bounds the connections of one registration ID to one protocol of a node. A device
// has one session at most, but applicants do not replace each other, so one key could otherwise fill the node.
const MaxApplicantsPerID = 64

// Applicants lists the authenticated connections of each registration ID, the oldest first. The zero
// value is ready to use.
type Applicants[C any] struct {
	mu   sync.Mutex // guards byID
	byID map[string][]*C
}

// Add lists a connection. If the ID has too many, Add unlists and returns the oldest connection, which
// is the most likely to be dead. The caller must close that connection.
func (l *Applicants[C]) Add(id string, c *C) (oldest *C) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byID == nil {
		l.byID = map[string][]*C{}
	}
	key := enrollment.Key(id)
	list := append(l.byID[key], c)
	if len(list) > MaxApplicantsPerID {
		oldest = list[0]
		list = slices.Delete(list, 0, 1)
	}
	l.byID[key] = list
	return oldest
}

// Remove unlists a connection, if it is listed.
func (l *Applicants[C]) Remove(id string, c *C) {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := enrollment.Key(id)
	if list := slices.DeleteFunc(l.byID[key], func(other *C) bool { return other == c }); len(list) > 0 {
		l.byID[key] = list
	} else {
		delete(l.byID, key)
	}
}
