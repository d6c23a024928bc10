package pastsql

import (
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

// Peeker is a [Service] that also lets a caller look at a few records without a place.
type Peeker interface {
	Service
	// Peek returns a reader that opens only the sources and devices that the user may read. The caller must
	// limit how much it reads and how many readers it uses at once, and must call release.
	Peek(user users.User) (r history.Reader, release func())
}
