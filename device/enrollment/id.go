package enrollment

import (
	"fmt"
	"strings"
)

// MaxID is the length limit of a registration ID and of a group ID.
const MaxID = 128

// Key returns the form of an ID under which it is stored. IDs that differ only in case are the same.
func Key(id string) string { return strings.ToLower(id) }

// ValidID checks a registration ID or a group ID. The error wraps ErrID.
func ValidID(id string) error {
	if id == "" || len(id) > MaxID {
		return fmt.Errorf("%w: the ID has %d characters; it must have 1 to %d", ErrID, len(id), MaxID)
	}
	for i := range len(id) {
		switch c := id[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-':
		case c != '.' && c != '_' && c != ':':
			return fmt.Errorf("%w: %q may contain only letters, digits, hyphens, periods, underscores and colons", ErrID, id)
		case i == len(id)-1:
			return fmt.Errorf("%w: %q must end with a letter, a digit or a hyphen", ErrID, id)
		}
	}
	return nil
}
