package peers

import (
	"context"
	"sync"
	"time"
)

// DefaultFailureTimeout is the failure timeout of a process that has seen no stall.
const DefaultFailureTimeout = 3 * time.Second

const (
	// minStall is the shortest delay that counts as a stall.
	minStall = 500 * time.Millisecond
	// maxStretch is the longest failure timeout, as a multiple of the configured timeout.
	maxStretch = 4
	// fadeRatio is how many seconds it takes for the timeout to shrink by one second.
	fadeRatio = 10
	// stallCheckEvery is how often a process checks whether it has been stalled itself.
	stallCheckEvery = 250 * time.Millisecond
)

// detector computes the failure timeout: how long a member may be silent before it counts as failed.
//
// # How a member leaves the view
//
//  1. Gossip declares a member dead when the member has not answered for about a second. That only
//     makes the member a suspect, because a busy machine can stall a process for longer.
//  2. A suspect leaves the view as soon as it has no link. The operating system closes the
//     connections of a process that ends, so a killed process leaves without any further wait.
//  3. The connections of a slow process stay open, and so do those of a machine that has lost power.
//     Such a link breaks after the failure timeout. A slow process resumes before then, and
//     refutes its death through gossip.
//  4. A suspect that keeps sending on its link for a whole timeout without refuting its death has a
//     blocked gossip port. It leaves the view too, because changes of its metadata cannot arrive.
//
// # How the timeout adapts
//
// Each stall of this process or of a member extends the timeout by the length of the stall, but by
// no more than the configured timeout, so a single long freeze changes little. The extension fades
// with time. Only a silence that has ended is a stall, so a failure never delays its own detection.
//
// Why not a longer timeout in memberlist: that timeout cannot change while the process runs, and
// it would delay the failover after every crash.
type detector struct {
	base time.Duration // the configured timeout

	mu        sync.Mutex    // guards the following; no other lock is taken while it is held
	extension time.Duration // as of lastStall
	lastStall time.Time     // when the newest stall ended
	lost      string        // the process whose link has timed out last
	lostSince time.Time     // when that process fell silent
}

// timeout returns the current failure timeout.
func (d *detector) timeout(now time.Time) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.base + d.extensionLocked(now)
}

func (d *detector) extensionLocked(now time.Time) time.Duration {
	return max(0, d.extension-now.Sub(d.lastStall)/fadeRatio)
}

// stalled records a delay that has just ended. Time in which several processes were stalled
// counts once.
func (d *detector) stalled(delay time.Duration, now time.Time) {
	if delay < minStall {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	added := min(delay, d.base, now.Sub(d.lastStall))
	d.extension, d.lastStall = min(d.extensionLocked(now)+added, (maxStretch-1)*d.base), now
}

// timedOut records that the link to a process broke after a silence.
func (d *detector) timedOut(process string, silentSince time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lost, d.lostSince = process, silentSince
}

// linked records that the link to a process is up. If the link had timed out, and a longer timeout
// would have kept it, the silence counts as a stall.
func (d *detector) linked(process string, now time.Time) {
	d.mu.Lock()
	returned, silence := d.lost == process, now.Sub(d.lostSince)
	if returned {
		d.lost = ""
	}
	d.mu.Unlock()
	if returned && silence <= maxStretch*d.base {
		d.stalled(silence, now)
	}
}

// FailureTimeout returns how long a member may currently be silent before it counts as failed. The
// result is Options.FailureTimeout, or up to four times as much after recent stalls.
func (p *Peers) FailureTimeout() time.Duration { return p.detector.timeout(time.Now()) }

// watchStalls measures the stalls of this process and publishes the timeout until ctx ends.
func (p *Peers) watchStalls(ctx context.Context) {
	tick := time.NewTicker(stallCheckEvery)
	defer tick.Stop()
	logged := false
	for last := time.Now(); ; {
		now := time.Now()
		p.detector.stalled(now.Sub(last)-stallCheckEvery, now)
		last = now
		timeout := p.detector.timeout(now)
		p.metrics.timeout.Set(timeout.Seconds())
		switch {
		case !logged && timeout > 2*p.opts.FailureTimeout:
			logged = true
			p.opts.Logger.Warn("nodes of the cluster keep stalling, so this node waits longer before it treats a silent node as failed; check the load of the machines",
				"timeout", timeout.Round(time.Second))
		case logged && timeout == p.opts.FailureTimeout:
			logged = false
			p.opts.Logger.Info("the nodes of the cluster no longer stall", "timeout", timeout)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
