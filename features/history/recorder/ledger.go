package recorder

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/gemello/gemello/persistence/eventlog"
)

const entryVersion = 1

// entry says which manifest was last allowed to be published (docs/internals/formats/history.md).
type entry struct {
	Version int   `json:"version"`
	Number  int64 `json:"number"`
	// Location is where the source has had files, or empty if it has none.
	Location string `json:"location,omitempty"`
	// Mirror says that those files only repeat the log.
	Mirror bool `json:"mirror,omitempty"`
}

// ledger hands out the numbers of a source's manifests, to the newest writer only. A nil ledger
// allows everything; [Import] has no log.
type ledger struct {
	term  *sharedTerm
	topic string
	key   []byte

	closed sync.Once
}

// openLedger fences all earlier ledgers of the source, and returns the last entry that any of them
// committed. The entry is zero if there is none.
func (r *Recorder) openLedger(ctx context.Context, of Source) (l *ledger, last entry, err error) {
	o, source := &r.o, of.Name
	if o.Log == nil {
		return nil, last, nil
	}
	spec := eventlog.SinkFilesTopic(o.Hub)
	if err := o.Log.EnsureTopics(ctx, spec); err != nil {
		return nil, last, err
	}
	term, err := r.termFor(ctx, of)
	if err != nil {
		return nil, last, err
	}
	if last, err = lastEntry(ctx, o, source); err != nil {
		term.release()
		return nil, last, err
	}
	return &ledger{term: term, topic: spec.Name, key: ledgerKey(source)}, last, nil
}

func ledgerKey(source string) []byte { return []byte("history." + source) }

// lastEntry returns the last committed entry of a source, or zero. It fences no writer.
func lastEntry(ctx context.Context, o *Options, source string) (last entry, err error) {
	topic := eventlog.SinkFilesTopic(o.Hub).Name
	r, found, err := o.Log.LastByKey(ctx, topic, 0, ledgerKey(source))
	if err == nil && found && (json.Unmarshal(r.Value, &last) != nil || last.Version != entryVersion) {
		err = fmt.Errorf("cannot decode offset %d of topic %s; if a newer version of gemello wrote it, upgrade this node", r.Offset, topic)
	}
	if err != nil {
		return last, fmt.Errorf("cannot read the number of the history's manifest: %w", err)
	}
	return last, nil
}

func (l *ledger) commit(ctx context.Context, e entry) error {
	if l == nil {
		return nil
	}
	e.Version = entryVersion
	value, err := json.Marshal(e)
	if err == nil {
		err = l.term.commit(ctx, eventlog.Record{Topic: l.topic, Key: l.key, Value: value})
	}
	if err != nil {
		return fmt.Errorf("cannot store the number of the history's manifest in the log: %w", err)
	}
	return nil
}

func (l *ledger) close() {
	if l != nil {
		l.closed.Do(l.term.release)
	}
}
