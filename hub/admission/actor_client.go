package admission

import (
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
	"github.com/gemello/gemello/ingest"
)

// actorClient is a link as the device's actor sees it. It consists of one pointer, so it needs no allocation
// when it becomes an interface value.
type actorClient struct{ l *link }

var (
	_ deviceactor.Client   = actorClient{}
	_ deviceactor.Recorder = actorClient{}
	_ ingest.TopicSession  = actorClient{}
)

func (c actorClient) Check(id *device.Identity) error { return c.l.check(id) }

// Record appends that the connection has begun. When it does so again, the session has
// something to lose.
func (c actorClient) Record(done func(offset int64, err error)) {
	l := c.l
	again := l.recorded.Swap(true)
	l.node.NotePresence(&l.ctx, registry.Connection{
		Ref: l.ref, Session: l.ID(), Connected: true, ModelID: l.modelID.Value(),
		Expiry: &l.sessionExpiry, Clean: !l.resumed && !again, Audit: l.audit(),
	}, done)
}

func (c actorClient) Close(reason string) {
	switch reason {
	case deviceactor.ClosedTakenOver:
		c.l.session.Close(ingest.ReasonTakenOver)
	case deviceactor.ClosedAside:
		c.l.session.Close(ingest.ReasonShutdown)
	case deviceactor.ClosedMoved:
		c.l.session.Close(ingest.ReasonBusy)
	default:
		c.l.session.Close(ingest.ReasonDisabled)
	}
}

// DesiredChanged opens the registry passwords in the desired properties of $edgeAgent.
func (c actorClient) DesiredChanged(version int64, patch []byte) {
	if c.l.ref.Module == password.Module {
		patch = password.Open(c.l.sealer, patch)
	}
	c.l.session.DesiredChanged(version, patch)
}

func (c actorClient) Method(rid, name string, payload []byte) bool {
	return c.l.session.Method(rid, name, payload)
}

func (c actorClient) Command(command ingest.Command) bool { return c.l.session.Command(command) }

func (c actorClient) Request(r ingest.TopicRequest) bool {
	session, ok := c.l.session.(ingest.TopicSession)
	return ok && session.Request(r)
}

// openLinks returns the admitted sessions of this node, which a change of the address filter, of a
// policy or of the device CAs may end.
func (g *Hub) openLinks() (links []*link) {
	for _, connected := range g.node.Clients() {
		if c, ok := connected.(actorClient); ok && c.l.Hub == g && c.l.open.Load() {
			links = append(links, c.l)
		}
	}
	return links
}
