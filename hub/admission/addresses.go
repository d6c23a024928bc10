package admission

import (
	"maps"
	"slices"
	"sync"

	"github.com/gemello/gemello/ingest"
)

// openLinks are the admitted sessions of this node, which a change of the address filter, of a policy
// or of the device CAs may end.
type openLinks struct {
	mu  sync.Mutex // guards all; nothing is called while it is held
	all map[*link]struct{}
}

func (o *openLinks) add(l *link) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all == nil {
		o.all = map[*link]struct{}{}
	}
	o.all[l] = struct{}{}
}

func (o *openLinks) remove(l *link) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.all, l)
}

func (o *openLinks) list() []*link {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Keys(o.all))
}

// watchAddress registers an admitted session. It checks the address again, because the filter
// may have changed while the credential was being verified.
func (l *link) watchAddress() {
	l.open.add(l)
	l.closeIfFiltered()
}

// closeIfFiltered ends the session if the filter rejects its address, and reports whether it did.
func (l *link) closeIfFiltered() bool {
	if l.Accepts(l.remote.Addr()) {
		return false
	}
	l.session.Close(ingest.ReasonDisabled)
	return true
}

// RecheckAddresses ends the sessions whose address the filter rejects. Call it after each
// change of the rules behind Accepts.
func (g *Hub) RecheckAddresses() {
	closed := 0
	for _, l := range g.open.list() {
		if l.closeIfFiltered() {
			closed++
		}
	}
	if closed > 0 {
		g.logger.Info("disconnected the devices whose addresses the IP filter rejects", "sessions", closed)
	}
}
