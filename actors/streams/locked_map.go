package streams

import "sync"

// lockedMap is a map that is safe for concurrent use. The zero value is empty. A [sync.Map] has much more
// generic code, which every importer would compile again.
type lockedMap[K comparable, V any] struct {
	mu     sync.Mutex // guards values
	values map[K]V
}

func (m *lockedMap[K, V]) store(key K, value V) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.values == nil {
		m.values = map[K]V{}
	}
	m.values[key] = value
}

// load returns the zero value for a missing key.
func (m *lockedMap[K, V]) load(key K) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.values[key]
}
