package file

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
)

// warningTime is how long the sink reports that a column has changed its type.
const warningTime = time.Hour

type conflict struct {
	encode.Conflict
	at time.Time
}

// addColumns records the columns of a new file.
func (s *Sink) addColumns(columns []rows.Column) {
	if s.format != encode.Parquet {
		return
	}
	if conflicts := s.schema.Add(columns); len(conflicts) > 0 {
		s.conflict.Store(&conflict{conflicts[0], s.o.Now()})
	}
}

// Warnings implements [sinks.Warner].
func (s *Sink) Warnings() []string {
	c := s.conflict.Load()
	if c == nil || s.o.Now().Sub(c.at) >= warningTime {
		return nil
	}
	return []string{fmt.Sprintf("column %.80q is %s in one file and %s in another, so a reader of both files gets text or an error; "+
		"use --columns to declare the column as double, which moves other values to %s, or as jsonb", c.Name, c.Earlier, c.Now, rows.OtherColumn)}
}
