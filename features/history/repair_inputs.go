package history

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/pause"
)

// slowWatchInterval replaces watchInterval while pipelines are repaired only on request.
const slowWatchInterval = time.Minute

// watchInputs looks after the input of repairs until ctx ends, also on a node without a history. It watches the
// sources of the pipelines, and keeps the twin history long enough. All nodes do so, and come to the same result.
func watchInputs(ctx context.Context, p *hub.Parts) {
	shared := p.Actors.SharedSettings()
	watcher := witness.Watcher{Store: witness.Store{Settings: shared}, Log: p.Log, Hub: p.Config.Hub}
	looked, failing := time.Now(), false
	for ok := true; ok; ok = pause.Tick(ctx, watchInterval) {
		sources, twinsFor, automatic, err := inputsOfRepairs(p)
		if err != nil || p.IsGateway() || (!automatic && time.Since(looked) < slowWatchInterval) {
			continue // the pipelines report the error
		}
		looked = time.Now()
		limited, cancel := context.WithTimeout(ctx, watchTimeout)
		err = errors.Join(watcher.LookAtTables(limited, p.Actors.Catalog.TopicsOfWindows()), watcher.Look(limited, sources))
		if err != nil && ctx.Err() == nil {
			p.Logger.Debug("cannot check the sources of the pipelines", "err", err) // the log has its own health component
		}
		err = p.Actors.TwinKeeper().KeepFor(limited, shared, twinsFor)
		cancel()
		if err != nil && !failing && !errors.Is(ctx.Err(), context.Canceled) {
			p.Logger.Warn("cannot adjust the retention of the twin history, so repairs may lack old twins", "err", err)
		}
		failing = err != nil
	}
}

// inputsOfRepairs returns the sources that repairs may read, how old the twins of automatic repairs can be, and
// whether any pipeline has the setting repair.
func inputsOfRepairs(p *hub.Parts) (sources []string, twinsFor time.Duration, automatic bool, err error) {
	all, err := p.Actors.Catalog.Repairables()
	for i := range all {
		r := &all[i]
		sources, automatic = append(sources, r.Sources...), automatic || r.Repair > 0
		if r.ReadsTwins && r.Repair > 0 {
			twinsFor = max(twinsFor, (r.Repair + r.Plan.Reach()).Duration())
		}
	}
	slices.Sort(sources)
	return slices.Compact(sources), twinsFor, automatic, err
}
