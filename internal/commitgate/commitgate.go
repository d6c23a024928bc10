package commitgate

import (
	"context"
	"math"

	"golang.org/x/sync/semaphore"
)

// Gate is like a sync.RWMutex whose waits can be canceled. A nil Gate is always open.
type Gate struct{ turns *semaphore.Weighted }

// New returns an open gate.
func New() *Gate { return &Gate{semaphore.NewWeighted(math.MaxInt64)} }

// Pass calls commit while the gate is open. Any number of commits may run at a time.
func (g *Gate) Pass(ctx context.Context, commit func() error) error {
	if g == nil {
		return commit()
	}
	return g.during(ctx, 1, commit)
}

// Hold waits for the running commits, and calls look while no other begins.
func (g *Gate) Hold(ctx context.Context, look func() error) error {
	return g.during(ctx, math.MaxInt64, look)
}

func (g *Gate) during(ctx context.Context, turns int64, do func() error) error {
	if err := g.turns.Acquire(ctx, turns); err != nil {
		return err
	}
	defer g.turns.Release(turns)
	return do()
}
