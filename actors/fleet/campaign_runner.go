package fleet

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/turns"
)

// CampaignOptions configure Campaigns. All but Registerer are required.
type CampaignOptions struct {
	Registry *registry.Registry
	History  time.Duration // how long a campaign is kept after its end
	Now      func() time.Time

	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Campaigns creates, changes and runs update campaigns. Its calls work on any node. A campaign is run
// by the process that owns the partition of the campaign's key.
type Campaigns struct {
	o       CampaignOptions
	metrics *campaignMetrics
	missing atomic.Pointer[func(context.Context, campaign.Image) bool]
	wake    chan struct{}  // holds one token when a campaign was created or changed
	group   sync.WaitGroup // of the runs

	creating turns.ByKey // see takeTurn

	salvaged map[int32]bool // the partitions that salvageParts has checked; only Run's goroutine uses it

	mu      sync.Mutex              // guards running
	running map[string]*campaignRun // by campaign ID
}

// NewCampaigns returns a runner that runs nothing until Run is called.
func NewCampaigns(o CampaignOptions) *Campaigns {
	return &Campaigns{
		o: o, metrics: newCampaignMetrics(o.Registerer), wake: make(chan struct{}, 1),
		salvaged: map[int32]bool{}, running: map[string]*campaignRun{},
	}
}

// SetImageCheck sets the function that reports whether the file of an image is missing, which halts
// the image's campaigns. The function must report false if it cannot tell.
func (cs *Campaigns) SetImageCheck(missing func(context.Context, campaign.Image) bool) {
	cs.missing.Store(&missing)
}

func (cs *Campaigns) imageMissing(ctx context.Context, image campaign.Image) bool {
	ctx, cancel := context.WithTimeout(ctx, imageCheckTimeout)
	defer cancel()
	missing := cs.missing.Load()
	return missing != nil && (*missing)(ctx, image)
}

// signal reports that a campaign was created or changed. Runners in other processes poll instead.
func (cs *Campaigns) signal(id string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if r := cs.running[id]; r != nil {
		pause.Wake(r.changed)
	}
	pause.Wake(cs.wake)
}

// Run runs the campaigns of this process until ctx ends.
func (cs *Campaigns) Run(ctx context.Context) error {
	supervise(ctx, cs.o.Registry, cs.o.Logger, "campaigns", cs.wake, cs.begin)
	cs.group.Wait()
	return nil
}

// begin starts a run for each campaign of this process that has work left, and returns the number of
// runs that are not resting. A run ends by itself when its partition moves to another process.
func (cs *Campaigns) begin(ctx context.Context) (int, error) {
	unchecked := cs.salvageParts(ctx)
	all, err := cs.campaignsOf(ctx, cs.o.Registry.Owns)
	now := cs.o.Now()
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for i := range all {
		c := &all[i]
		// Old campaigns are deleted a few at a time.
		due := !c.Settled || c.Over(now, cs.o.History) && len(cs.running) < campaign.MaxActive
		if !due || cs.running[c.ID] != nil {
			continue
		}
		r := &campaignRun{Campaigns: cs, id: c.ID, changed: make(chan struct{}, 1)}
		cs.running[r.id] = r
		cs.group.Go(func() {
			r.run(ctx)
			cs.metrics.forget(r.id)
			cs.mu.Lock()
			defer cs.mu.Unlock()
			delete(cs.running, r.id)
		})
	}
	busy := 0
	for _, r := range cs.running {
		if !r.resting.Load() {
			busy++
		}
	}
	return busy, cmp.Or(err, unchecked)
}
