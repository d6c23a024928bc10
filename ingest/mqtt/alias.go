package mqtt

import "strings"

// maxAliases is how many topic aliases a connection may have in each direction.
const maxAliases = 64

// receivedAliases are the topics that a client has given aliases. The alias 1 has the index 0.
type receivedAliases [][]byte

// resolve returns the topic of a PUBLISH that has an alias. A topic that is not empty defines the alias.
// The result is valid until the next call.
func (r *receivedAliases) resolve(alias uint16, topic []byte) ([]byte, error) {
	i := int(alias) - 1
	switch {
	case alias == 0 || alias > maxAliases:
		return nil, errTopicAlias
	case len(topic) > maxTopic:
		return nil, errTopicSize
	case len(topic) == 0 && (i >= len(*r) || len((*r)[i]) == 0):
		return nil, errUnknownAlias
	case len(topic) == 0:
		return (*r)[i], nil
	}
	for len(*r) <= i {
		*r = append(*r, nil)
	}
	(*r)[i] = append((*r)[i][:0], topic...)
	return topic, nil
}

func (r *receivedAliases) size() (bytes int) {
	for _, topic := range *r {
		bytes += cap(topic)
	}
	return bytes
}

// sentAliases are the aliases that the server has given topics. The first topics that a connection
// delivers get them and keep them: replacing aliases would gain nothing for a client with many topics.
type sentAliases struct {
	limit   uint16
	bytes   uint16 // of the topics
	byTopic map[string]uint16
}

// find returns the alias for a topic, or 0. If known is false, the client does not have the alias yet,
// and the caller must call add when it sends the alias.
func (s *sentAliases) find(topic string) (alias uint16, known bool) {
	if s.limit == 0 {
		return 0, false
	}
	if alias, known = s.byTopic[topic]; known || len(s.byTopic) == int(s.limit) || int(s.bytes)+len(topic) > freeAliases {
		return alias, known
	}
	return uint16(len(s.byTopic) + 1), false
}

func (s *sentAliases) add(topic string, alias uint16) {
	if s.byTopic == nil {
		s.byTopic = map[string]uint16{}
	}
	s.bytes += uint16(len(topic))
	s.byTopic[strings.Clone(topic)] = alias // the original may keep a whole batch of the log in memory
}
