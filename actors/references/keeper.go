package references

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/sql/pipeline"
)

const (
	keepEvery    = 500 * time.Millisecond
	collectEvery = 5 * time.Second
	// unusedFor is how long data stays after its last use is gone: chunks may belong to an upload in
	// progress, and a partition may not have seen yet that a pipeline was deleted.
	unusedFor = time.Minute
	// applyTime is more than an apply takes from storing data to storing the definition.
	applyTime = 30 * time.Second
	// retryOversized is the pause before a topic that was too large is read again from its start.
	retryOversized = time.Minute
	// schemaTimeout is how long one topic's registry may delay the other topics, and retrySchema is the pause
	// before the next attempt.
	schemaTimeout, retrySchema = 2 * time.Second, 5 * time.Second
)

// Hub is what the upkeep of the store needs to know about the hub.
type Hub interface {
	// Leads reports whether this node does the upkeep. For a while, two nodes may both think so.
	Leads() bool
	// Declared returns the references of all pipelines by key.
	Declared() (map[string]pipeline.Reference, error)
	// Needed returns, for each reference that a partition uses, the ID of the oldest version that
	// some partition may need.
	Needed(ctx context.Context) (map[string]uint64, error)
}

// keeper is the state of Run.
type keeper struct {
	*Store
	hub       Hub
	followed  map[origin]*followed
	collected time.Time
	unused    map[string]time.Time // since when a reference or chunk has been of no use
}

// followed is a topic that references name.
type followed struct {
	snapshot
	err     error             // of the last attempt to read it
	retry   time.Time         // not before then
	lacked  time.Time         // when the last wait for a missing schema began
	changes int               // how often new records have come
	stored  map[string]stored // by reference
}

// stored is what the newest version of a reference is known to be.
type stored struct {
	id      uint64
	changes int // of the topic
	next    time.Time
	err     error
}

// Run follows the topics of references, deletes what is no longer needed and updates the metrics,
// until ctx ends.
func (s *Store) Run(ctx context.Context, hub Hub) error {
	k := s.newKeeper(hub)
	var last string
	for pause.Tick(ctx, k.period()) {
		err := k.step(ctx)
		if err == nil {
			last = ""
		} else if ctx.Err() == nil && err.Error() != last {
			last = err.Error()
			s.o.Logger.Warn("cannot keep the reference data up to date; pipelines may join with outdated rows while the node retries", "err", err)
		}
	}
	return nil
}

// period returns the time between two steps. It is longer while no topic is followed.
func (k *keeper) period() time.Duration {
	if len(k.followed) == 0 {
		return 2 * keepEvery
	}
	return keepEvery
}

func (s *Store) newKeeper(hub Hub) *keeper {
	return &keeper{Store: s, hub: hub, followed: map[origin]*followed{}, unused: map[string]time.Time{}}
}

func (k *keeper) step(ctx context.Context) error {
	declared, err := k.hub.Declared()
	if err != nil {
		return err
	}
	k.observe(declared)
	if !k.hub.Leads() {
		clear(k.followed)
		clear(k.unused)
		return nil
	}
	err = k.follow(ctx, declared)
	if now := k.o.Now(); now.Sub(k.collected) >= collectEvery {
		k.collected = now
		err = errors.Join(err, k.collect(ctx, declared))
	}
	return err
}

// follow reads the topics, and stores a version for each reference whose topic has changed.
func (k *keeper) follow(ctx context.Context, declared map[string]pipeline.Reference) (err error) {
	before := k.current() // first, so that a version that was stored while a topic was read is not replaced
	read := map[origin]*followed{}
	for _, key := range slices.Sorted(maps.Keys(declared)) {
		from := origin{declared[key].Topic, declared[key].Registry}
		if from.topic == "" {
			continue
		}
		if read[from] == nil {
			read[from] = k.read(ctx, from)
		}
		err = errors.Join(err, k.report(ctx, key, k.store(ctx, key, read[from], before[key])))
	}
	k.followed = read
	return err
}

func (k *keeper) read(ctx context.Context, from origin) *followed {
	f := k.followed[from]
	if f == nil {
		f = &followed{snapshot: snapshot{origin: from}, stored: map[string]stored{}}
	}
	if k.o.Now().Before(f.retry) {
		return f
	}
	asking, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	// A replica of the registry may lag. One wait in a minute keeps a wrong producer from blocking the topic.
	waits := func() bool {
		if k.o.Now().Sub(f.lacked) > time.Minute {
			f.lacked = k.o.Now()
		}
		return k.o.Now().Sub(f.lacked) < schemas.MaxLag
	}
	var changed bool
	if changed, f.err = f.read(ctx, k.o.Log, k.rowReader(asking, from, waits)); changed {
		f.changes++
	}
	if errors.Is(f.err, pipeline.ErrReferenceSize) {
		f.retry = k.o.Now().Add(retryOversized)
	} else if errors.Is(f.err, ErrSchema) {
		f.retry = k.o.Now().Add(retrySchema)
	}
	return f
}

// store stores the topic's rows as a version of a reference if that is due. It returns the problem
// that the user should know of, or else the error that a later attempt may not have.
func (k *keeper) store(ctx context.Context, key string, f *followed, versions []*Version) outcome {
	var newest Version
	if len(versions) > 0 {
		newest = *versions[len(versions)-1]
	}
	if (origin{newest.Topic, newest.Registry}) != f.origin && k.o.Now().Sub(newest.Created) < applyTime {
		return outcome{} // an apply stores the data of a file or another topic before the definition
	}
	last := f.stored[key]
	if f.err == nil && (last.changes != f.changes || last.id != newest.ID || errors.Is(last.err, ErrFull)) && !k.o.Now().Before(last.next) {
		rows, err := f.sorted()
		if err == nil {
			err = k.Put(ctx, nil, Upload{Key: key, Topic: f.topic, Registry: f.registry, Rows: rows, after: &newest.ID})
		}
		if errors.Is(err, errOutdated) {
			return outcome{problem: k.Problem(key)}
		}
		if err != nil && !errors.Is(err, ErrFull) && !errors.Is(err, pipeline.ErrReferenceSize) {
			return outcome{err: err}
		}
		// Each version makes every partition save its state and every node index the rows, and stays
		// while windows need it. So large data, and data with many versions, changes less often.
		wait := time.Second + time.Duration(len(versions))*time.Second/10 + time.Duration(f.bytes>>22)*time.Second
		last = stored{id: newest.ID, changes: f.changes, next: k.o.Now().Add(wait), err: err}
		if v := k.Newest(key); v != nil {
			last.id = v.ID
		}
		f.stored[key] = last
	}
	switch {
	case errors.Is(f.err, eventlog.ErrNoTopic):
		return outcome{problem: fmt.Sprintf("the topic %s does not exist", f.topic)}
	case errors.Is(f.err, pipeline.ErrReferenceSize), errors.Is(f.err, ErrSchema):
		return outcome{problem: f.err.Error()}
	case f.err != nil:
		return outcome{err: f.err}
	case last.err != nil:
		return outcome{problem: last.err.Error()}
	}
	return outcome{problem: f.problem()}
}

// outcome is the result of following the topic of one reference.
type outcome struct {
	problem string
	err     error
}

// report stores the problem of a reference, so that every node can show it.
func (k *keeper) report(ctx context.Context, key string, o outcome) error {
	if o.err != nil || o.problem == k.Problem(key) {
		return o.err
	}
	entry := settings.Entry{Key: problemPrefix + key}
	if o.problem != "" {
		entry.Value, _ = json.Marshal(o.problem) // a string
	}
	return k.o.Settings.Put(ctx, entry)
}

// collect deletes the versions that no partition needs, and the chunks that no version has.
//
// A partition only moves on to newer versions, and one without a checkpoint holds back all of them
// (see Hub.Needed). So what is not needed now will not be needed later.
func (k *keeper) collect(ctx context.Context, declared map[string]pipeline.Reference) error {
	values, _ := k.o.Settings.WithPrefix("reference")
	if len(values) == 0 {
		return nil
	}
	needed, err := k.hub.Needed(ctx)
	if err != nil {
		return err
	}
	since := k.unused
	if k.unused = map[string]time.Time{}; len(k.garbage(values, declared, needed, since)) == 0 {
		return nil
	}
	return k.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		declared, err := k.hub.Declared() // a pipeline may have been applied since
		if err != nil {
			return nil, err
		}
		return k.garbage(values, declared, needed, since), nil
	})
}

// garbage returns the deletions of all that is of no use. It notes in k.unused what has to wait.
func (k *keeper) garbage(values map[string][]byte, declared map[string]pipeline.Reference, needed map[string]uint64, since map[string]time.Time) (deletions []settings.Entry) {
	now := k.o.Now()
	expired := func(key string) bool {
		if k.unused[key] = since[key]; since[key].IsZero() {
			k.unused[key] = now
		}
		return now.Sub(k.unused[key]) >= unusedFor
	}
	kept, dropped := map[string]bool{}, map[string]bool{} // chunks
	for key, versions := range k.catalogOf(values) {
		newest := versions[len(versions)-1]
		oldest, used := needed[key]
		_, isDeclared := declared[key]
		abandoned := !used && !isDeclared && expired(versionKey(key, newest.ID))
		for _, v := range versions {
			chunks := kept
			if abandoned || v != newest && v.ID < oldest {
				chunks, deletions = dropped, append(deletions, settings.Entry{Key: versionKey(key, v.ID)})
			}
			for _, digest := range v.Chunks {
				chunks[chunkPrefix+digest] = true
			}
		}
	}
	for key := range values {
		reference, isProblem := strings.CutPrefix(key, problemPrefix)
		if isProblem && declared[reference].Topic == "" || strings.HasPrefix(key, chunkPrefix) && !kept[key] && (dropped[key] || expired(key)) {
			deletions = append(deletions, settings.Entry{Key: key})
		}
	}
	return deletions
}
