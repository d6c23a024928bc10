package encode

import (
	"strings"
	"sync"

	"github.com/gemello/gemello/sinks/rows"
)

// maxSchemaColumns limits a Schema, because devices choose the names. A further column has the
// spelling and the type that each file's own rows give it.
const maxSchemaColumns = 10 * rows.MaxColumns

// A Schema remembers the columns of Parquet files that are read together, so that a new file agrees
// with the earlier files on the spelling of a name and on the type of a column of nulls. The zero
// Schema is ready to use, by several goroutines.
type Schema struct {
	mu      sync.Mutex
	columns map[string]rows.Column // by the name in lower case
}

// Conflict is a column whose types in two files cannot be read as one type.
type Conflict struct {
	Name         string
	Earlier, Now rows.Type
}

// Add records the columns of a file, and returns those that conflict with earlier files.
func (s *Schema) Add(columns []rows.Column) (conflicts []Conflict) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range columns {
		known := s.rememberLocked(c)
		if c.Type != rows.Unknown && known.Type != c.Type && (!isNumeric(known.Type) || !isNumeric(c.Type)) {
			conflicts = append(conflicts, Conflict{known.Name, known.Type, c.Type})
			s.columns[strings.ToLower(c.Name)] = rows.Column{Name: known.Name, Type: c.Type}
		}
	}
	return conflicts
}

// spell returns the first spelling of a name that the schema has seen.
func (s *Schema) spell(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rememberLocked(rows.Column{Name: name}).Name
}

// rememberLocked stores the name and the type of c unless they are known, and returns the result.
func (s *Schema) rememberLocked(c rows.Column) rows.Column {
	key := strings.ToLower(c.Name)
	known, ok := s.columns[key]
	switch {
	case !ok && len(s.columns) >= maxSchemaColumns:
		return c
	case !ok:
		known = c
	case known.Type == rows.Unknown:
		known.Type = c.Type
	}
	if s.columns == nil {
		s.columns = map[string]rows.Column{}
	}
	s.columns[key] = known
	return known
}

func (s *Schema) column(name string) (c rows.Column, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, ok = s.columns[strings.ToLower(name)]
	return c, ok
}
