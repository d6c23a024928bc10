package scale

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// profilePart is the length of each CPU profile of a phase whose duration is not known beforehand.
// "go tool pprof" adds up the files that it is given.
const profilePart = 5 * time.Second

// saveProfile requests a profile of a node, and saves it if the options ask for profiles.
func (r *run) saveProfile(ctx context.Context, node int, path, suffix string) error {
	process := r.nodes[node].process
	if r.Profile == "" {
		return process.Profile(ctx, path, io.Discard)
	}
	file, err := os.Create(fmt.Sprintf("%s.n%d.%s", r.Profile, node+1, suffix))
	if err == nil {
		err = errors.Join(process.Profile(ctx, path, file), file.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot save a profile of node %d: %w", node+1, err)
	}
	return nil
}

// measure returns the usage before and after a phase. If the options ask for profiles, it saves
// CPU profiles of the given length for as long as the phase lasts.
func (r *run) measure(ctx context.Context, name string, part time.Duration, phase func(context.Context) error) (before, after usage, err error) {
	if before, err = r.usage(ctx); err != nil {
		return before, after, err
	}
	g, ctx := errgroup.WithContext(ctx)
	var over atomic.Bool
	for i := range r.nodes {
		g.Go(func() (err error) {
			for n, length := 1, part; r.Profile != "" && err == nil && !over.Load(); n, length = n+1, profilePart {
				err = r.saveProfile(ctx, i, fmt.Sprintf("profile?seconds=%.3f", length.Seconds()), fmt.Sprintf("%s-%d.cpu", name, n))
			}
			return err
		})
	}
	g.Go(func() error {
		err := phase(ctx)
		over.Store(true)
		if err == nil {
			after, err = r.usage(ctx)
		}
		return err
	})
	err = g.Wait()
	return before, after, err
}
