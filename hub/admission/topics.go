package admission

import (
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

var _ ingest.TopicLink = (*link)(nil)

// Filters implements ingest.TopicLink.
func (l *link) Filters(filters mqtttopic.Set) { l.node.SetFilters(l.ref, l.ID(), filters) }
