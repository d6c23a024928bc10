package history

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/features/history/topics"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/doubts"
)

const (
	// sharingInterval is how often a node of a cluster checks whether all nodes use its location.
	sharingInterval = 500 * time.Millisecond
	// watchInterval is how often a node updates its health, and looks for deleted topics.
	watchInterval = 5 * time.Second
	watchTimeout  = time.Minute
	// stopTimeout bounds the last copy of a node that stops.
	stopTimeout = 5 * time.Second
)

// keeper runs the history on a node that has one.
//
// The leader records all sources, so one node enforces the size limit that the sources
// share. The recorder also fences its predecessor, which may have stalled. No node records while the
// nodes have different locations, because each failover would then put a part of the history where
// the other nodes cannot find it. Waiting loses nothing as long as the log has the records.
type keeper struct {
	p        *hub.Parts
	location destination.Store
	store    *manifest.Store
	topics   *topics.Registry
	mirrors  *topics.Mirrors
	deleted  *deletions.Store
	changes  *corrections.Store
	recorder *recorder.Recorder
	sharing  *sharing.Watch // nil if the node is alone
	metrics  *metrics
	damage   damage
	flushes  flushes
	reading  *share.Pool // limits the calls of readSources

	// fileCorrections makes the files follow the corrections of readings now.
	fileCorrections func(context.Context) error

	role   *lead.Role
	shared atomic.Bool // all nodes are known to use the same location
	ran    bool        // run has been called, so the node did not fail to start

	saved     Backups
	rewriting *rewriter
	doubtsOf  func(ctx context.Context, topic string) (doubts.Table, error)
	repair    func(ctx context.Context, pipeline string, by device.Audit) error
	// readerOf returns a reader of the log and of the files in any store. That reader does not wait for settled.
	readerOf func(*manifest.Store) history.Reader

	settled   chan struct{}         // closed when no restored copy waits to be moved to the location
	settleErr atomic.Pointer[error] // of the last attempt to move it
	hasAside  atomic.Bool           // the location has a history that a restore has set aside
	restoring sync.Mutex            // held while a request restores or deletes files

	lastDropped time.Time // see dropDeletions

	tendingMirrors sync.Mutex

	mu            sync.Mutex          // guards the following
	topicProblems []statusapi.Problem // of the last call of tendTopics
	problems      []statusapi.Problem // of the whole hub, as of the last round of watch
	since         time.Time           // when problems became non-empty
	lastRecorded  time.Time           // when a node was last known to record
}

// sources returns the sources that have a history.
func (k *keeper) sources() []recorder.Source {
	mine := k.recording()
	list := []recorder.Source{{Name: history.Devices, Keep: devicesKeep(k.p), Mine: mine}}
	for _, t := range k.topics.List() {
		if !t.Purge {
			list = append(list, recorder.Source{Name: t.Name, Keep: t.Keep, Mine: mine})
		}
	}
	return list
}

// hasHistory reports whether a query reads the files of a source, or only the log. It holds all queries back until a
// restored history is at the location.
func (k *keeper) hasHistory(ctx context.Context, source string) (bool, error) {
	if err := k.awaitSettled(ctx); err != nil {
		return false, err
	}
	if source == history.Devices {
		return true, nil
	}
	return k.topics.HasFiles(ctx, source)
}

func (k *keeper) noteDamage(source string, e *history.FileError) {
	k.damage.note(e.Name, finding{source: source})
	e.Advice = k.adviceOnLoss(k.damage.findings()[e.Name])
}

// recording reports whether this node should write the files now.
func (k *keeper) recording() bool { return k.shared.Load() && k.role.Leads() && k.isSettled() }

// lead makes the recorder look at its sources when this node begins to lead, and when it stops leading.
func (k *keeper) lead(ctx context.Context, rewriting *rewriter) {
	k.recorder.Wake()
	rewriting.lead(ctx)
	k.recorder.Wake()
}

// run does the background work until ctx ends.
func (k *keeper) run(ctx context.Context) {
	k.ran = true
	var all sync.WaitGroup
	all.Go(func() {
		if k.settleRestoredCopy(ctx) {
			k.recorder.Run(ctx)
		}
	})
	if k.sharing != nil {
		all.Go(func() { k.followSharing(ctx) })
	}
	all.Go(func() { k.inspect(ctx) })
	all.Go(func() { watchInputs(ctx, k.p) })
	for ctx.Err() == nil {
		changed := k.p.Actors.SettingsMoved()
		k.watch(ctx)
		select {
		case <-changed:
			k.recorder.Wake()
			pause.For(ctx, 100*time.Millisecond) // a burst of changes causes few rounds
		case <-pause.NextTick(watchInterval):
		case <-ctx.Done():
		}
	}
	all.Wait()
}

func (k *keeper) followSharing(ctx context.Context) {
	for ok := true; ok; ok = pause.Tick(ctx, sharingInterval) {
		shared := k.sharing.Check(ctx).Cause == ""
		if ctx.Err() != nil { // the check may have been cut short
			return
		}
		if k.shared.Swap(shared) != shared {
			k.recorder.Wake()
		}
	}
}

// watch does one round of the upkeep.
func (k *keeper) watch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	var own []statusapi.Problem
	if k.recording() {
		own = k.tendTopics(ctx)
		k.dropDeletions(ctx)
	}
	k.mu.Lock()
	k.topicProblems = own
	k.mu.Unlock()
	k.refresh(ctx)
}

// refresh brings the node's health up to date.
func (k *keeper) refresh(ctx context.Context) {
	_, problems := k.survey(ctx)
	if !errors.Is(ctx.Err(), context.Canceled) {
		k.publish(problems)
	}
}

// tendTopics deletes the files of the histories that have ended, and returns what went wrong.
func (k *keeper) tendTopics(ctx context.Context) (problems []statusapi.Problem) {
	missing, err := k.topics.Reconcile(ctx)
	if err != nil && ctx.Err() == nil {
		k.p.Logger.Debug("cannot check the topics that have a history", "err", err) // the log has its own health component
	}
	for _, topic := range missing {
		problems = append(problems, missingTopic(topic))
	}
	for _, t := range k.topics.List() {
		if !t.Purge {
			continue
		}
		err := k.recorder.Delete(ctx, t.Name)
		if err == nil {
			err = k.topics.Purged(ctx, t.Name)
		}
		if err != nil {
			problems = append(problems, failure(t.Name, err))
		}
	}

	if err := k.tendMirrors(ctx); err != nil && ctx.Err() == nil {
		k.p.Logger.Debug("cannot check the files of the result topics", "err", err) // the log and the location report their own problems
	}
	return problems
}

// close copies the last records, so that a restore after a clean stop leaves no gap. The node has
// closed its ports by now.
func (k *keeper) close() {
	k.flushes.close()
	defer k.location.Close()
	defer k.recorder.Close()
	if !k.ran || !k.recording() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	last := k.recorder.Seal
	if k.p.OtherNodes != nil { // other nodes may go on accepting messages
		last = k.recorder.FlushHistories
	}
	if err := last(ctx); err != nil {
		k.p.Logger.Warn("cannot copy the newest records to the history before the node stops; they stay in the log and are copied later", "err", err)
	}
}
