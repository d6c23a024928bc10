package pastsql

import (
	"context"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// Twins is the name of the source that has one record for each device, whatever the time range is. The
// record has the members that a device query can select, including the latest values.
const Twins = syntax.TwinsSource

// Tables returns [past.CompileOptions.Tables] for a user. The name twins means [Twins], unless the user has
// a topic of that name.
func Tables(ctx context.Context, s Service, user users.User) func(name string) (sql.SourceTable, error) {
	return func(name string) (sql.SourceTable, error) {
		if !strings.EqualFold(name, "twins") {
			return sql.SourceTable{Source: name}, nil
		}
		isTopic, err := s.HasTopic(ctx, user, name)
		if !isTopic {
			name = Twins
		}
		return sql.SourceTable{Source: name}, err
	}
}

// Service admits queries over the past. It is safe for concurrent use. Its errors are fit to be
// returned from an admin route.
type Service interface {
	Repairs
	// Now returns the time from which ranges such as "7d" count back. It follows the log's clock.
	Now() time.Time
	// Permit returns an error unless the user may read everything that the query reads. It does not
	// reveal which topics exist.
	Permit(user users.User, q *past.Query) error
	// Sources returns the names that the user may use in FROM: history.Devices, [Twins], and then the
	// topics in order, including those that have only a history.
	Sources(ctx context.Context, user users.User) ([]string, error)
	// HasTopic reports whether a name is one of the topics that Sources returns.
	HasTopic(ctx context.Context, user users.User, name string) (bool, error)
	// Describe returns a source with the columns that it has for a user in PostgreSQL's dialect. It needs no place.
	Describe(ctx context.Context, user users.User, source string) (sql.SourceTable, error)
	// DoubtsOf returns the doubtful windows of a source that the user may read, as far as the user may see them.
	DoubtsOf(ctx context.Context, user users.User, source string) (doubts.Table, error)
	// HeldBack returns a warning if open transactions keep rows from a source.
	HeldBack(user users.User, source string) []warning.Coded
	// Start adds a query to the list that admins see, and waits for its place. The caller must run the
	// query with the returned context, and then release the place.
	//
	// That context ends with ctx, at the query's time limit, or when an admin cancels the query. In the
	// last two cases, its cause and the error of Start or [Place.Run] wrap rest.ErrQueryTimeout or
	// rest.ErrQueryCanceled. The caller must then also end a write that waits for its client.
	Start(ctx context.Context, t Task) (context.Context, Place, error)
	// Admit waits briefly for a place, for a caller that reads records itself. The place is charged to the
	// holder of ctx (see package share). ctx bounds only the wait. The caller must release the place.
	Admit(ctx context.Context, user users.User) (Place, error)
}

// Task describes a query before it is compiled.
type Task struct {
	User users.User
	// Origin says how the query has reached the node, such as "api" or "dashboard". Client is the client's
	// address, or the name of the dashboard.
	Origin, Client string
	Text           string
	// Timeout, if it is positive and below the setting history.query_timeout, is the query's time limit.
	// The limit includes the wait for a place.
	Timeout time.Duration
	// Queue lets the query wait for a place until its time limit, instead of 15 seconds. The holders take
	// turns, and Start returns a [*share.Refusal] if 64 queries of the same holder are already waiting.
	Queue bool
	// Holder is charged for the place. The zero value stands for User.
	Holder share.Holder
}

// Place is the permission to run one query at a time, with a share of the node's memory, disk and CPU.
type Place interface {
	// Run checks the user's rights, runs a query and counts it in the metrics. The query of a limited user
	// reads only the group's devices, and fails if one of them leaves the group in the meantime. On a place
	// from [Service.Admit], each call has the node's time limit, and is listed without a text.
	Run(ctx context.Context, q *past.Query, r Request) (past.Stats, error)
	// Options returns the reader and the limits that Run uses, for a caller that reads records itself.
	// The reader opens only the sources and devices that the user may read. Twin is set if twins is true and the
	// user may read twins.
	Options(twins bool) past.Options
	// Explain gives an error of such a read the status and the advice that a client needs. ctx is the
	// context of the read. Explain returns nil for nil.
	Explain(ctx context.Context, err error) error
	// Release ends the permission. It must be called exactly once.
	Release()
}

// Request is the part of [past.Options] that the caller of [Place.Run] chooses.
type Request struct {
	Range
	Limit       int64
	SkipDamaged bool
	AllVersions bool
	Row         func(row []byte) error
	Values      func(row []windows.Value) error
	Warn        func(warning.Coded)
	Progress    func(past.Progress)
	// FromCondition is [past.Options.FromCondition].
	FromCondition bool
	// Memo, if it is not nil, has the work of the query's earlier runs, by users with the same devices.
	Memo *past.Memo
}
