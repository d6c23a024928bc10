package pastsql

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/pastquery"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/users"
)

// Service admits queries over the past. It is safe for concurrent use. Its errors are fit to be
// returned from an admin route.
type Service interface {
	// Now returns the time from which ranges such as "7d" count back. It follows the log's clock.
	Now() time.Time
	// Permit returns an error unless the user may read everything that the query reads. It does not
	// reveal which topics exist.
	Permit(user users.User, q *pastquery.Query) error
	// Admit waits briefly for a place, which is charged to the holder of ctx (see package share). ctx
	// bounds only the wait. The caller must release the place.
	Admit(ctx context.Context, user users.User) (Place, error)
}

// Place is the permission to run one query at a time, with a share of the node's memory, disk and CPU.
type Place interface {
	// Run checks the user's rights, runs a query and counts it in the metrics. The query of a limited user
	// reads only the group's devices, and fails if one of them leaves the group in the meantime.
	Run(ctx context.Context, q *pastquery.Query, r Request) (pastquery.Stats, error)
	// Options returns the reader and the limits that Run uses, for a caller that reads records itself.
	// The reader opens only the sources and devices that the user may read. Twin is set if twins is true and the
	// user may read twins.
	Options(twins bool) pastquery.Options
	// Explain gives an error of such a read the status and the advice that a client needs. ctx is the
	// context of the read. Explain returns nil for nil.
	Explain(ctx context.Context, err error) error
	// Release ends the permission. It must be called exactly once.
	Release()
}

// Request is the part of [pastquery.Options] that the caller of [Place.Run] chooses.
type Request struct {
	Range
	Limit       int64
	SkipDamaged bool
	Row         func(row []byte) error
	Warn        func(history.Warning)
	Progress    func(pastquery.Progress)
}
