package verify

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// clockSteps are by how much the wall clock of a node is set, in order. Event time
// stays behind the earliest and within the late tolerance of the latest.
var clockSteps = [...]time.Duration{-3 * 24 * time.Hour, -time.Hour, -90 * time.Second, 90 * time.Second, time.Hour, 8 * 24 * time.Hour}

// steering is the file by which a running node is told its clock or the size of its
// disk.
func (n *node) steering(what string) string { return filepath.Join(n.o.Dir, n.name+"."+what) }

// steer writes such a file at once, or removes it when there is nothing to say.
func (n *node) steer(what, text string) error {
	name := n.steering(what)
	if text == "" {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if err := os.WriteFile(name+".new", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// setClock sets the node's wall clock while devices send, and back later. Half of the
// time it is killed meanwhile and begins with the wrong clock.
func (r *run) setClock(ctx context.Context) error {
	if err := r.active.steer("clock", clockSteps[r.rng.IntN(len(clockSteps))].String()); err != nil {
		return err
	}
	r.moment(ctx)
	if r.rng.IntN(2) == 0 {
		r.kill(r.active)
		if err := r.start(ctx, r.active); err != nil {
			return err
		}
		r.moment(ctx)
	}
	return r.active.steer("clock", "0s")
}

// fillDisk leaves the node's disk without room for a while. It must go on by itself
// afterwards; half of the time it is killed on the full disk.
func (r *run) fillDisk(ctx context.Context) error {
	if err := r.active.steer("free", "0"); err != nil {
		return err
	}
	pause.For(ctx, upTo(r.rng, 10*r.o.Spread))
	killed := r.rng.IntN(2) == 0
	if killed {
		r.kill(r.active)
	}
	if err := r.active.steer("free", ""); err != nil || !killed {
		return err
	}
	return r.start(ctx, r.active)
}
