package admission

import (
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

var (
	_ ingest.TopicLink    = (*link)(nil)
	_ ingest.TopicSession = actorSession{}
)

// Filters implements ingest.TopicLink.
func (l *link) Filters(filters mqtttopic.Set) { l.node.SetFilters(l.ref, l.id, filters) }

// Request implements ingest.TopicSession.
func (s actorSession) Request(r ingest.TopicRequest) bool {
	session, ok := s.Session.(ingest.TopicSession)
	return ok && session.Request(r)
}
