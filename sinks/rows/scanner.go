package rows

import (
	"fmt"

	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/sql/jsontext"
)

// Member is one member of a row.
type Member struct {
	Name []byte // without quotes and escapes
	Value
}

// A Scanner splits records into the members of a row. It does not allocate once its buffers have
// grown. The zero Scanner is ready to use, by one goroutine at a time.
type Scanner struct {
	json    jsontext.MemberReader
	members []Member
	made    []byte // the text of values that are not part of the record's value
}

// Scan returns the members of a record's value in their order. The members are valid until the
// next call. If a name occurs twice, the later member counts. Scan fails if the value is not a
// JSON object, unless a device sent the record: see [Sender].
//
// For a record of the log, call Scan(r.Value, SenderOf(r.Headers)).
func (s *Scanner) Scan(value []byte, from Sender) ([]Member, error) {
	s.members, s.made = s.members[:0], s.made[:0]
	if from.device != nil {
		s.scanMessage(value, &from)
		return s.members, nil
	}
	if err := s.read(value); err != nil {
		return nil, fmt.Errorf("the record is not a JSON object: %w", err)
	}
	return s.members, nil
}

// read adds the members of an object. A bare nan or inf is null.
func (s *Scanner) read(object []byte) error {
	before := len(s.members)
	if s.json.Read(object, s.add) == nil {
		return nil
	}
	s.members = s.members[:before]
	object, _ = jsonscan.NullNonFinite(object)
	return s.json.Read(object, s.add)
}

func (s *Scanner) add(name, json, text []byte) {
	kind := Number
	switch json[0] {
	case '"':
		kind = String
	case '{', '[':
		kind = Nested
	case 't', 'f':
		kind = Bool
	case 'n':
		kind = Null
	}
	s.members = append(s.members, Member{name, Value{kind, json, text}})
}

// AppendMember appends a member to a JSON object that is not closed yet, and opens the object if
// it is empty. The caller appends the closing brace.
func AppendMember(object []byte, m *Member) []byte {
	if len(object) == 0 {
		object = append(object, '{')
	} else {
		object = append(object, ',')
	}
	object = append(jsontext.AppendString(object, m.Name), ':')
	return append(object, m.JSON...)
}
