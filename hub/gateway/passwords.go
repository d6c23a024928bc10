package gateway

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
	"github.com/gemello/gemello/ingest"
)

// openPasswords returns a twin or a patch as its owner receives it. Only $edgeAgent receives the
// registry passwords in plain text.
func (g *Hub) openPasswords(owner device.Ref, document []byte) []byte {
	if owner.Module != password.Module {
		return document
	}
	return password.Open(g.sealer, document)
}

// openingPasswords returns a session that applies openPasswords to changes of desired properties.
func (g *Hub) openingPasswords(owner device.Ref, s ingest.Session) ingest.Session {
	if owner.Module != password.Module {
		return s
	}
	return agentSession{s, g}
}

type agentSession struct {
	ingest.Session
	hub *Hub
}

func (s agentSession) DesiredChanged(version int64, patch []byte) {
	s.Session.DesiredChanged(version, password.Open(s.hub.sealer, patch))
}
