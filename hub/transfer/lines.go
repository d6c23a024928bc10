package transfer

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"sort"
)

// lineSet is a set of line numbers as runs of neighbours, in their order. Lines that wait
// for others tend to be many and to stand together.
type lineSet struct {
	runs  []lineRun
	lines int
}

type lineRun struct{ from, to int } // to is the line after the last

// add takes a line, which must be behind all others.
func (s *lineSet) add(line int) {
	s.lines++
	if n := len(s.runs); n > 0 && s.runs[n-1].to == line {
		s.runs[n-1].to++
		return
	}
	s.runs = append(s.runs, lineRun{line, line + 1})
}

func (s *lineSet) has(line int) bool {
	i := sort.Search(len(s.runs), func(i int) bool { return s.runs[i].to > line })
	return i < len(s.runs) && s.runs[i].from <= line
}

// MarshalBinary implements encoding.BinaryMarshaler: of each run the distance from the end
// of the one before, and its length, as unsigned varints.
func (s *lineSet) MarshalBinary() ([]byte, error) {
	var b []byte
	end := 0
	for _, r := range s.runs {
		b = binary.AppendUvarint(b, uint64(r.from-end))
		b = binary.AppendUvarint(b, uint64(r.to-r.from))
		end = r.to
	}
	return b, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (s *lineSet) UnmarshalBinary(b []byte) error {
	*s = lineSet{}
	end := 0
	for len(b) > 0 {
		var numbers [2]int
		for i := range numbers {
			v, n := binary.Uvarint(b)
			if n <= 0 || v > 1<<40 {
				return fmt.Errorf("cannot decode the import job's saved list of input lines that are still to be imported (%d bytes); start a new import job", len(b))
			}
			numbers[i], b = int(v), b[n:]
		}
		r := lineRun{end + numbers[0], end + numbers[0] + numbers[1]}
		s.runs, s.lines, end = append(s.runs, r), s.lines+numbers[1], r.to
	}
	return nil
}

// MarshalJSON implements json.Marshaler.
func (s *lineSet) MarshalJSON() ([]byte, error) {
	b, err := s.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return json.Marshal(b)
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *lineSet) UnmarshalJSON(text []byte) error {
	var b []byte
	if err := json.Unmarshal(text, &b); err != nil {
		return err
	}
	return s.UnmarshalBinary(b)
}
