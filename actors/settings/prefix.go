package settings

import "strings"

// WithPrefix returns the settings whose keys have a prefix, and the version of the settings that
// they are of. It leaves out the assignments of sensors. The values must not be changed.
func (s *Settings) WithPrefix(prefix string) (values map[string][]byte, version uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.withPrefixLocked(prefix), s.version
}

func (s *Settings) withPrefixLocked(prefix string) map[string][]byte {
	values := map[string][]byte{}
	for key, value := range s.values {
		if strings.HasPrefix(key, prefix) {
			values[key] = value
		}
	}
	return values
}
