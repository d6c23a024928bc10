package storage

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// GroupMember names what is kept of a group's members: of a member, or with Member
// "" of the group itself.
type GroupMember struct{ Group, Member string }

// SetMembers stores who is in groups, each value one JSON text; nil deletes. All or
// none. Error: KafkaStorageError.
func (l *Log) SetMembers(ctx context.Context, values map[GroupMember][]byte) error {
	return l.change(ctx, func(b *build) error {
		for m, v := range values {
			if v == nil {
				b.delete(keyMember(m))
			} else {
				b.set(keyMember(m), encodeMember(v))
			}
		}
		return nil
	})
}

// Members returns what SetMembers has stored.
func (l *Log) Members() (map[GroupMember][]byte, error) {
	out := map[GroupMember][]byte{}
	err := l.engine.view(func(db *pebble.DB) error {
		return eachMember(db, func(m GroupMember, v []byte) error {
			out[m] = v
			return nil
		})
	})
	return out, err
}

// eachMember visits what is stored in the order of keys. Values are the visitor's.
func eachMember(r pebble.Reader, visit func(GroupMember, []byte) error) error {
	return scan(r, []byte{tagMember}, []byte{tagMember + 1}, func(key, value []byte) error {
		m, err := splitMember(key)
		if err != nil {
			return err
		}
		v, err := decodeMember(value)
		if err != nil {
			return fmt.Errorf("cannot load member %q of consumer group %q: %w", m.Member, m.Group, err)
		}
		return visit(m, v)
	})
}

func encodeMember(v []byte) []byte { return append([]byte{1}, v...) }

// decodeMember returns a copy.
func decodeMember(b []byte) ([]byte, error) {
	d := decoder{b: b}
	d.version()
	if d.bad || !json.Valid(d.b) {
		return nil, fmt.Errorf("%w: cannot decode a consumer group member", errFormat)
	}
	return append([]byte{}, d.b...), nil
}
