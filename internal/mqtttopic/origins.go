package mqtttopic

// Origins notices that a value, such as a field of one device, arrives on several topics. It has a fixed
// number of slots, and keys that share a slot displace each other. In a very large fleet, it can therefore
// take more messages to notice a second topic.
type Origins map[uint16]origin

type origin struct {
	key   uint64
	topic []byte
}

// Note records a key's topic. It returns the key's previous topic if that was different, and otherwise "".
func (o Origins) Note(topic string, key ...string) (other string) {
	const maxTopic = 256                                      // bytes of a topic's end that are kept
	const offset, prime = 14695981039346656037, 1099511628211 // of FNV-1a
	hash := uint64(offset)
	for _, part := range key {
		for i := range len(part) {
			hash = (hash ^ uint64(part[i])) * prime
		}
		hash *= prime // separates the parts
	}
	last, topic := o[uint16(hash)], topic[max(0, len(topic)-maxTopic):]
	if last.key == hash && string(last.topic) != topic {
		other = string(last.topic)
	}
	o[uint16(hash)] = origin{hash, append(last.topic[:0], topic...)}
	return other
}
