package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/gemello/gemello/device/createoptions"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/lifecycle"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// settleFor is how long the agent waits for the second twin before it asks the hub. A hub may
	// write the twins of one deployment in two steps.
	settleFor = time.Second
	// stepTimeout limits every step of a deployment except pulls and starts.
	stepTimeout = time.Minute
	// pullTimeout frees the agent from a pull that hangs. An engine keeps the layers that it has,
	// so a large image on a slow link still arrives after some attempts.
	pullTimeout = time.Hour
	// maxRollbacks limits the attempts that get as far as the switch, because each of them
	// interrupts the modules that the deployment changes.
	maxRollbacks = 3
)

// deployAll applies each deployment that arrives, until ctx ends. The steps are:
//
//  1. Wait until both twins are as new as the hub's (confirm). The twins arrive one after the
//     other, possibly with an outage between them. Applying each as it comes would switch to
//     routes whose modules then turn out to be missing.
//  2. Parse and check both documents, pull images, and fetch the modules' identities and twins
//     (prepare). Nothing that runs is touched, and a newer deployment cancels the work.
//  3. Switch the routes, and then the modules, so that a module's first message finds its route. If
//     a module cannot be started, switch both back. A newer deployment waits for this step.
//  4. Save the deployment as the last good one, and only then delete what is left of dropped modules.
//
// After a crash in step 3, the gateway restores the last good deployment and begins again.
func (a *Agent) deployAll(ctx context.Context) {
	// Failed starts of the restored modules are retried by their back-off, and fail no deployment.
	_ = pause.Until(ctx, func() (bool, <-chan struct{}) {
		changed := a.statusChanged.next()
		done, _ := a.supervisor.outcome()
		return done, changed
	})
	for ctx.Err() == nil {
		a.mu.Lock()
		changed := a.desiredChanged.next()
		docs := documents{Agent: a.agent.desired, Hub: a.hub.desired}
		a.mu.Unlock()

		latest, supersede := context.WithCancel(ctx)
		done := make(chan struct{})
		go func() {
			defer close(done)
			if docs.Agent != nil && docs.Hub != nil {
				a.deploy(ctx, latest, docs)
				a.repeatRemovals(latest)
			}
		}()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		supersede()
		<-done
	}
}

// deploy tries to apply a pair of documents until that succeeds, is hopeless, or latest ends
// because there are newer documents.
func (a *Agent) deploy(ctx, latest context.Context, docs documents) {
	defer a.doing("")
	if !a.confirm(latest, docs) {
		return
	}
	a.attempted = docs
	for failures, rollbacks := 0, 0; ; failures++ {
		next, apply, err := a.prepare(latest, docs)
		if latest.Err() != nil {
			return
		}
		if err == nil && apply != nil {
			if err = a.switchTo(ctx, next, apply); err != nil {
				rollbacks++
			}
		}
		if err == nil {
			err = a.commit(ctx, latest)
		}
		if ctx.Err() != nil {
			return
		}
		if rollbacks == maxRollbacks {
			err = fmt.Errorf("%w (gave up after %d attempts; fix the cause and deploy again)", err, rollbacks)
		}
		a.conclude(docs, err, next.agent.Registries)
		if manifest.Code(err) != manifest.CodeFailed || rollbacks == maxRollbacks {
			return
		}
		a.doing("waiting to try the deployment again")
		if !pause.For(latest, lifecycle.Backoff(failures+1)) {
			return
		}
	}
}

// confirm waits until the hub has no newer version of either document. It reports false if ctx
// ends first, which is what happens when the newer version arrives.
func (a *Agent) confirm(ctx context.Context, docs documents) bool {
	agentVersion, hubVersion := manifest.Version(docs.Agent), manifest.Version(docs.Hub)
	a.mu.Lock()
	agentIsNew, hubIsNew := agentVersion != a.agent.outcome.Version, hubVersion != a.hub.outcome.Version
	next, err := a.current.with(docs)
	changesNothing := err == nil && next.equal(a.current.documents)
	a.mu.Unlock()
	if changesNothing || !agentIsNew && !hubIsNew {
		return true // such as after a restart without the hub
	}
	a.doing("waiting for the hub to confirm that both twins are current")
	if a.attempted.Agent != nil {
		// A superseded attempt has no outcome, but its documents are not the first half of a new deployment.
		agentIsNew, hubIsNew = agentVersion != manifest.Version(a.attempted.Agent), hubVersion != manifest.Version(a.attempted.Hub)
	}
	if agentIsNew != hubIsNew && !pause.For(ctx, settleFor) {
		return false
	}
	for failures := 0; ; failures++ {
		onHub, err := a.o.Hub.DesiredVersion(ctx, manifest.AgentID)
		if err == nil && onHub <= agentVersion {
			if onHub, err = a.o.Hub.DesiredVersion(ctx, manifest.HubID); err == nil && onHub <= hubVersion {
				return true
			}
		}
		if err != nil && ctx.Err() == nil {
			a.o.Logger.Warn("cannot ask the hub whether the deployment is complete; trying again", "err", err)
		}
		if !pause.For(ctx, lifecycle.Backoff(failures)) {
			return false
		}
	}
}

// prepare does all that can be done for new documents without touching what runs. It returns the
// new deployment and the function that switches to its routes, which is nil if the deployment runs
// already.
func (a *Agent) prepare(ctx context.Context, docs documents) (next deployment, apply func(context.Context) error, err error) {
	if next, err = a.current.with(docs); err != nil {
		return next, nil, err
	}
	// Modules that run already are checked too, because the gateway's configuration may have changed.
	if err := createoptions.CheckAll(next.agent.Modules, a.supervisor.check); err != nil {
		return next, nil, err
	}
	if next.equal(a.current.documents) {
		return next, nil, nil
	}
	if apply, err = a.o.CompileRoutes(next.hub); err != nil {
		if _, coded := errors.AsType[*manifest.Error](err); !coded {
			err = manifest.Unreadable("%v", err)
		}
		return next, nil, err
	}
	if err := a.checkBudgets(ctx, next); err != nil {
		return next, nil, err
	}
	for _, m := range next.agent.Modules {
		if a.current.has(m) {
			continue
		}
		a.doing(fmt.Sprintf("fetching what module %s needs", m.Name))
		if err := a.supervisor.prepare(ctx, m, next.agent.Registries); err != nil {
			return next, nil, manifest.InModule(m.Name, err)
		}
	}
	if both := slices.Concat(a.current.names(), next.names()); len(both) > 0 {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		slices.Sort(both)
		if err := a.o.Identities.RefreshModules(ctx, slices.Compact(both)); err != nil {
			return next, nil, fmt.Errorf("cannot get the identities and twins of the modules: %w", err)
		}
	}
	return next, apply, nil
}

// switchTo makes next the current deployment, or else puts the current deployment back.
func (a *Agent) switchTo(ctx context.Context, next deployment, apply func(context.Context) error) error {
	a.doing("switching routes and modules")
	a.unused = append(a.unused, slices.Concat(a.current.agent.Modules, next.agent.Modules)...)
	err := within(ctx, apply)
	if err != nil {
		err = fmt.Errorf("cannot switch to the message routes of the new deployment: %w", err)
	} else {
		err = a.supervisor.deploy(ctx, next.agent, true)
	}
	if err == nil {
		a.mu.Lock()
		a.current = next
		a.mu.Unlock()
		return nil
	}
	a.restoreRoutes(ctx)
	_ = a.supervisor.deploy(ctx, a.current.agent, false) // a module that fails to start is retried
	if a.saved.equal(a.current.documents) {
		a.tidy(ctx)
	}
	return err
}

// commit saves the current deployment unless it is saved already, and then cleans up.
func (a *Agent) commit(ctx, latest context.Context) error {
	if !a.saved.equal(a.current.documents) {
		if err := save(a.o.File, a.o.Sealer, a.current.documents); err != nil {
			return fmt.Errorf("the deployment is running, but cannot be saved for the gateway's next start: %w", err)
		}
		a.saved = a.current.documents
		a.tidy(ctx)
	}
	if a.o.Applied != nil {
		a.o.Applied(a.current.names())
	}
	a.prune(latest)
	return nil
}

// prune deletes the identities of dropped modules, because the hub allows a device only so many
// modules. A newer deployment may have written the twin of a dropped module again, so pruning yields
// to it. After that, or after a failure, the next deployment that succeeds prunes again.
func (a *Agent) prune(latest context.Context) {
	if !a.unpruned || latest.Err() != nil {
		return
	}
	err := within(latest, func(ctx context.Context) error { return a.o.Identities.PruneModules(ctx, a.current.names()) })
	if a.unpruned = err != nil; a.unpruned && latest.Err() == nil {
		a.events.add(slog.LevelWarn, manifest.AgentID, "cannot delete the identities of dropped modules on the hub", "err", err)
	}
}

// tidy deletes what the current deployment does not use: containers and sockets. A failure is
// only logged, because repeatRemovals and the next start of the gateway clean up again.
func (a *Agent) tidy(ctx context.Context) {
	if ctx.Err() != nil {
		return
	}
	names := a.current.names()
	for _, m := range a.unused {
		a.unpruned = a.unpruned || !slices.Contains(names, m.Name)
	}
	err := errors.Join(a.removeUnused(ctx), a.o.Sockets.Keep(names), within(ctx, func(ctx context.Context) error { return a.o.Identities.EnsureModules(ctx, names) }))
	if err != nil && ctx.Err() == nil {
		a.events.add(slog.LevelWarn, manifest.AgentID, "cannot delete what is left of a dropped module", "err", err)
	}
}

// removeUnused removes the modules that the current deployment does not have, and leaves only those
// in a.unused whose removal has failed.
func (a *Agent) removeUnused(ctx context.Context) error {
	var errs []error
	var failed []manifest.Module
	tried := map[[2]string]bool{}
	for _, m := range a.unused {
		key := [2]string{m.Name, string(m.Type)}
		if kept, ok := a.current.agent.Module(m.Name); ok && kept.Type == m.Type || tried[key] {
			continue
		}
		tried[key] = true
		if err := within(ctx, func(ctx context.Context) error { return a.supervisor.remove(ctx, m) }); err != nil {
			errs, failed = append(errs, err), append(failed, m)
		}
	}
	a.unused = failed
	return errors.Join(errs...)
}

// repeatRemovals repeats failed removals until they succeed or there are newer documents. It removes
// nothing while the current deployment is not saved, because a restart would bring the modules back.
func (a *Agent) repeatRemovals(latest context.Context) {
	for failures := 0; len(a.unused) > 0 && a.saved.equal(a.current.documents) && pause.For(latest, lifecycle.Backoff(failures)); failures++ {
		_ = a.removeUnused(latest) // tidy has logged the first failure
	}
}

// restore returns to the last good deployment when the gateway starts. It does not need the hub.
func (a *Agent) restore(ctx context.Context) {
	d, err := load(a.o.File, a.o.Sealer)
	if err != nil {
		// The twins will most likely bring the same deployment back. Until then the stored routes stay.
		a.events.add(slog.LevelError, manifest.AgentID, "cannot restore the last good deployment; waiting for the twins", "err", err)
	}
	a.mu.Lock()
	a.current = d
	a.mu.Unlock()
	a.saved = d.documents
	if err == nil {
		a.restoreRoutes(ctx)
	}
	a.supervisor.recover(ctx, d.agent)
	if d.Agent != nil {
		a.tidy(ctx)
	}
}

// restoreRoutes switches to the routes of the current deployment. It keeps trying, because the
// modules must not run with other routes.
func (a *Agent) restoreRoutes(ctx context.Context) {
	apply, err := a.o.CompileRoutes(a.current.hub)
	if err != nil {
		a.events.add(slog.LevelError, manifest.HubID, "the routes of the last good deployment are not valid; deploy them again", "err", err)
		return
	}
	for failures := 0; ; failures++ {
		err := within(ctx, apply)
		if err == nil || ctx.Err() != nil {
			return
		}
		a.events.add(slog.LevelWarn, manifest.HubID, "cannot restore the routes of the last good deployment; trying again", "err", err)
		pause.For(ctx, lifecycle.Backoff(failures))
	}
}

// conclude records the outcome of an attempt for both twins.
func (a *Agent) conclude(docs documents, err error, registries manifest.Registries) {
	whole := Outcome{Code: manifest.Code(err)}
	if err != nil {
		whole.Description = describe(err.Error(), registries, maxOutcomeText)
	}
	agent, hub := whole, whole
	if _, err := manifest.ParseAgent(docs.Agent); manifest.Code(err) == manifest.CodeEmpty {
		agent = Outcome{Code: manifest.CodeEmpty, Description: err.Error()}
	}
	if _, err := manifest.ParseHub(docs.Hub); manifest.Code(err) == manifest.CodeEmpty {
		hub = Outcome{Code: manifest.CodeEmpty, Description: err.Error()}
	} else if bytes.Equal(docs.Hub, a.current.Hub) {
		hub = Outcome{Code: manifest.CodeApplied} // these routes are in use, whatever became of the modules
	}
	agent.Version, hub.Version = manifest.Version(docs.Agent), manifest.Version(docs.Hub)
	a.metrics.deploymentCode.Set(float64(agent.Code))
	if err != nil {
		a.metrics.deploymentFailures.Inc()
	}
	a.setOutcome(a.hub, hub)
	a.setOutcome(a.agent, agent)
}

func (a *Agent) setOutcome(h *half, o Outcome) {
	a.mu.Lock()
	same := h.outcome == o
	h.outcome = o
	a.mu.Unlock()
	if same {
		return
	}
	a.statusChanged.fire()
	switch o.Code {
	case manifest.CodeApplied:
		a.events.add(slog.LevelInfo, h.id, "deployment applied", "twin", h.id, "version", o.Version)
	case manifest.CodeEmpty:
		a.events.add(slog.LevelInfo, h.id, "the twin has no deployment", "twin", h.id)
	default:
		a.events.add(slog.LevelWarn, h.id, "deployment failed; the previous deployment keeps running", "twin", h.id, "version", o.Version, "code", o.Code, "err", o.Description)
	}
}

func (a *Agent) doing(activity string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.activity = activity
}

// within runs a step with the time limit for steps.
func within(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return step(ctx)
}
