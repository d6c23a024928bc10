package admission

import "github.com/gemello/gemello/ingest"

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
	for _, l := range g.openLinks() {
		if l.closeIfFiltered() {
			closed++
		}
	}
	if closed > 0 {
		g.logger.Info("disconnected the devices whose addresses the IP filter rejects", "sessions", closed)
	}
}
