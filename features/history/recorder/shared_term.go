package recorder

import (
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// mirrorsID ends the transactional ID of all mirrors. No topic can have this name.
const mirrorsID = "+results"

// sharedCommitTimeout bounds a commit that must not end with its caller's session.
const sharedCommitTimeout = 10 * time.Second

// sharedTerm is the term of a history's ledger, or of the ledgers of all mirrors. A hub can have a thousand result
// topics, and each term is a client of the log.
type sharedTerm struct {
	term      *eventlog.Term
	ofMirrors bool

	committing sync.Mutex

	mu    sync.Mutex // guards the following
	users int
	ended bool
}

// termFor returns a term that has fenced the source's earlier writers. The caller has the copier's turn, and must
// release the term.
func (r *Recorder) termFor(ctx context.Context, source Source) (*sharedTerm, error) {
	name := source.Name
	if source.Mirror {
		if r.mirrorsTerm != nil && r.mirrorsTerm.join() {
			return r.mirrorsTerm, nil
		}
		name = mirrorsID
	}

	term, err := r.o.Log.NewTerm(ctx, r.o.Hub+".h."+name, eventlog.TermOptions{})
	if err != nil {
		return nil, err
	}

	shared := &sharedTerm{term: term, ofMirrors: source.Mirror, users: 1}
	if source.Mirror {
		r.mirrorsTerm = shared
	}
	return shared, nil
}

// join adds a user, and reports whether the term can still commit.
func (t *sharedTerm) join() bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	if !t.ended {
		t.users++
	}
	return !t.ended
}

// commit writes a record. An error ends the term for all users.
func (t *sharedTerm) commit(ctx context.Context, record eventlog.Record) error {
	t.committing.Lock()
	defer t.committing.Unlock()

	if err := ctx.Err(); err != nil {
		return err
	}
	if t.ofMirrors { // the end of one mirror must not interrupt the others
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), sharedCommitTimeout)
		defer cancel()
	}

	err := t.term.Commit(ctx, []eventlog.Record{record})
	if err != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.ended = true
	}
	return err
}

func (t *sharedTerm) release() {
	t.mu.Lock()
	t.users--
	isLast := t.users == 0
	t.ended = t.ended || isLast
	t.mu.Unlock()

	if isLast {
		t.term.Close()
	}
}
