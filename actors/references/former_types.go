package references

import "github.com/gemello/gemello/sql/recordfile"

// typeSample bounds the bytes that HasFormerTypes examines, because the status of a pipeline waits for it.
const typeSample = 1 << 20

// HasFormerTypes reports whether a version came from a CSV file to which this release would give other
// types. The result is cached.
func (s *Store) HasFormerTypes(v *Version) bool {
	s.mu.Lock()
	former, known := s.formerTypes[v]
	s.mu.Unlock()
	if known || v.File == "" {
		return former
	}
	rows, err := s.firstRows(v, typeSample)
	if err != nil {
		return false // the pipeline that loads the rows reports the error
	}
	former = recordfile.Retypes(v.File, rows)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.formerTypes[v] = former
	return former
}
