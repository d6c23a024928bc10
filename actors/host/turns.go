package host

import (
	"context"
	"runtime"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/gemello/gemello/internal/pause"
)

// turns keep the cores of a node from needing the most memory at the same time.
// Three things take many times what a core holds while it runs:
//
//  1. recovering: it replays input that is fetched in large pieces;
//  2. saving: all that has changed since the last save is encoded at once;
//  3. closing windows: one record can make a row for each device and pipeline.
//
// All partitions come to them together, after a start and at the end of each
// window, and no machine does more of them at a time than it has processors. So
// only a few cores have their turn and the rest wait for theirs. Nobody who has
// one waits for a core without one, but for the log alone, so the last turn always
// comes. Devices and pipelines have turns of their own: devices never wait for
// queries.
type turns struct {
	heavy  map[string]*semaphore.Weighted // recovering and saving, by kind of core
	copies *semaphore.Weighted            // recovering copies, for which nobody waits
	rows   *semaphore.Weighted            // applying input of pipelines
	lanes  *semaphore.Weighted            // applying input of lanes, which leave processors to live input
}

// newTurns lets so many cores of each kind have a turn; 0 is the number of
// processors, and two at least, so that one can work while another waits for the
// disk.
func newTurns(n int) *turns {
	if n <= 0 {
		n = max(2, runtime.GOMAXPROCS(0))
	}
	return &turns{
		heavy: map[string]*semaphore.Weighted{
			KindDevices: semaphore.NewWeighted(int64(n)), KindPipelines: semaphore.NewWeighted(int64(n)),
		},
		copies: semaphore.NewWeighted(int64(max(1, n/2))),
		lanes:  semaphore.NewWeighted(int64(max(1, n/2))),
		rows:   semaphore.NewWeighted(int64(n)),
	}
}

// Turn waits for a turn of a kind of cores to recover or save, which lasts until end is
// called.
func (g *Group) Turn(ctx context.Context, kind string) (end func(), err error) {
	s := g.turns.heavy[kind]
	return func() { s.Release(1) }, s.Acquire(ctx, 1)
}

// copyRest is how long a copy works before it rests as long, and copyHurry after which time of
// recovering it rests no more: it would not reach an owner with that much input.
//
// A node that comes back has to apply what the others did meanwhile. At full speed it would take
// the processor from them, if they share a machine, or from its own devices: their messages
// waited 0.2 s for seconds.
const (
	copyRest  = 5 * time.Millisecond
	copyHurry = 30 * time.Second
)

// copyPace has the recovery of a copy rest.
type copyPace struct {
	now    func() time.Time
	wait   func(context.Context, time.Duration) bool
	began  time.Time
	worked time.Time // since when it works without a rest
	rested time.Duration
}

func newCopyPace(now func() time.Time) *copyPace {
	t := now()
	return &copyPace{now: now, wait: pause.For, began: t, worked: t}
}

func (p *copyPace) rest(ctx context.Context) {
	now := p.now()
	if now.Sub(p.worked) < copyRest || now.Sub(p.began) > copyHurry {
		return
	}
	p.wait(ctx, now.Sub(p.worked))
	p.worked = p.now()
	p.rested += p.worked.Sub(now)
}

// recoverInTurn runs f, which recovers the core, when it is the core's turn.
func (h *Host) recoverInTurn(ctx context.Context, f func() error) error {
	s := h.group.turns.heavy[h.Kind]
	if !s.TryAcquire(1) {
		h.setStatus("starting", "waiting for other partitions to finish recovering")
		if err := s.Acquire(ctx, 1); err != nil {
			return err
		}
	}
	defer s.Release(1)
	h.setStatus("recovering", "")
	return f()
}

// saveInTurn runs f, which saves the core, when it is the core's turn.
func (h *Host) saveInTurn(ctx context.Context, f func() error) error {
	end, err := h.group.Turn(ctx, h.Kind)
	if err != nil {
		return err
	}
	defer end()
	return f()
}

// takeRows waits for the term's turn to apply input. Cores of devices need none:
// their rows are no more than their records.
func (t *term) takeRows(ctx context.Context) error {
	if t.rows || t.Kind != KindPipelines {
		return nil
	}
	err := t.group.turns.rows.Acquire(ctx, 1)
	t.rows = err == nil
	return err
}

// tryRows is takeRows without the wait.
func (t *term) tryRows() bool {
	if t.Kind == KindPipelines && !t.rows {
		t.rows = t.group.turns.rows.TryAcquire(1)
		return t.rows
	}
	return true
}

// giveRows ends the turn unless a burst of rows is left: that keeps it until the
// commit which takes the rows has ended.
func (t *term) giveRows() {
	if t.rows && !t.isBurst(t.core.Effects().Bytes()) {
		t.endRows()
	}
}

func (t *term) endRows() {
	if t.rows {
		t.rows = false
		t.group.turns.rows.Release(1)
	}
}

// isBurst reports whether effects are more than steady input makes between two
// commits.
func (t *term) isBurst(bytes int) bool { return bytes >= 2*t.group.commitShare() }

// handRows gives the turn to the commit that takes the burst; the returned function
// ends it.
func (t *term) handRows(bytes int) (end func()) {
	if !t.rows || !t.isBurst(bytes) {
		return func() {}
	}
	t.rows = false
	return func() { t.group.turns.rows.Release(1) }
}
