package admission

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
	"github.com/gemello/gemello/ingest"
)

// deviceView returns a twin as its owner receives it. Only $edgeAgent receives registry passwords in
// plain text, and only in its desired properties. If reported properties were opened too, any gateway
// could report the sealed password of another deployment and read it back.
func (g *Hub) deviceView(doc *device.Document) []byte {
	view := doc.Twin.AppendDeviceView(nil)
	var sections struct{ Desired, Reported json.RawMessage }
	if doc.Identity.ModuleID != password.Module || json.Unmarshal(view, &sections) != nil {
		return view
	}
	return fmt.Appendf(nil, `{"desired":%s,"reported":%s}`, password.OpenDesired(g.sealer, sections.Desired), sections.Reported)
}

// openingPasswords returns a session that opens the passwords in the desired properties of $edgeAgent.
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
