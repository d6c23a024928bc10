package migration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// correctMeanings is the step that ends the versions of the SQL rules. Each run falls into one of four classes:
//
//   - Keep. Its plan is the same, so its cores find their state, and continue by the present meaning.
//   - Convert. Its plan has another ID now, or its state another layout. The run stores the old IDs, and the readers of the
//     stored formats convert the state.
//   - Recompute. Its state is divided by other keys. The run is converted, and hands over to a new run as in an edit.
//   - Mark. Its state is of no use, so its open windows start again.
//
// In all classes, the rows of a corrected query become outdated up to the last open window. A query whose old meaning
// was legitimate is suspended as well.
func correctMeanings(ctx context.Context, h *Hub) (change, error) {
	all, err := h.storedPipelines()
	if err != nil {
		return nil, err
	}

	var writers []*sql.Query
	for _, p := range all {
		writers = append(writers, p.current().queries...)
	}

	var changes []change
	committed := h.checkpoints()
	for _, p := range all {
		isOlder := func(r *storedRun) bool { return r.rules < newestRules || len(r.replacements()) > 0 }
		if !slices.ContainsFunc(p.runs, isOlder) {
			continue
		}

		if err := committed.findEntries(ctx, p); err != nil {
			return nil, err
		}
		changed, err := h.correctPipeline(ctx, p, writers)
		if err != nil {
			return nil, fmt.Errorf("pipeline %q: %w", p.name, err)
		}
		changes = append(changes, changed)
	}
	return joined(changes), nil
}

// correctPipeline prepares the change of one pipeline.
func (h *Hub) correctPipeline(ctx context.Context, p *storedPipeline, writers []*sql.Query) (change, error) {
	var whats []string
	var outdated []*storedRun
	var isDivided bool

	for _, r := range p.runs {
		found := r.corrections()
		if r.followsWriter(writers) {
			found = append(found, chainCorrection)
		}
		h.keepState(r, found)
		isDivided = hasEffect(found, stateIsDivided) // only that of the last run counts

		for _, c := range found {
			whats = append(whats, c.what)
		}
		// A previous run cannot wait for its owner, so it writes its last rows by the new meaning.
		changesMeaning := r != p.current() && r.suspension() != ""
		if changesMeaning {
			whats = append(whats, "an edit was still waiting for a query that is to be suspended")
		}
		if len(found) > 0 || changesMeaning {
			outdated = append(outdated, r)
		}
	}

	current := p.current()
	if cause := current.suspension(); cause != "" {
		advice, err := h.suspensionAdvice(ctx, p)
		if err != nil {
			return nil, err
		}
		current.run.Suspension = cause + advice
		h.Logger.Warn("a pipeline is suspended until its owner decides what its query is to mean", "pipeline", p.name, "cause", current.run.Suspension)
	}

	slices.Sort(whats)
	what := strings.Join(slices.Compact(whats), "; ")
	if len(outdated) > 0 {
		h.Logger.Info("the rows of a pipeline are outdated, because its meaning was corrected", "pipeline", p.name, "corrections", what)
	}
	doubts := h.outdate(p, outdated, reasons.MeaningCorrected, windows.Unset, "an upgrade has corrected the query's meaning ("+strings.ReplaceAll(what, "; ", ", ")+")")

	// A run that has not begun has no state to compute again.
	if isDivided && current.hasEntries() {
		old := *current.run
		p.course.Hold(current.definition, h.Settings.Version()+1)
		p.course.Current.Suspension, p.course.Current.Former.StandIn = old.Suspension, old.Former.StandIn
	}

	return func(values map[string][]byte) ([]settings.Entry, error) {
		// A cluster that has rolled runs its cores and takes edits meanwhile. The step is then made again.
		if p.hasChangedIn(values) {
			return nil, fmt.Errorf("pipeline %q has changed during the step", p.name)
		}
		return doubts.entries(values, p.course)
	}, nil
}

func hasEffect(found []correction, effect stateEffect) bool {
	return slices.ContainsFunc(found, func(c correction) bool { return c.state == effect })
}

func (r *storedRun) hasEntries() bool {
	return slices.ContainsFunc(r.entries, func(e coreEntries) bool { return len(e.list) > 0 })
}

// keepState stores in a run what its cores need in order to continue their state.
func (h *Hub) keepState(r *storedRun, found []correction) {
	former := &r.run.Former
	former.StandIn = r.definition.Former.StandIn
	if !r.hasEntries() {
		return
	}

	former.Migrated = true
	former.Counters = r.rules < 7 && hasCounters(r.script)
	former.WholeKeys = r.rules < 7 && sharesMeters(r.script)
	if !hasEffect(found, stateIsUnusable) {
		former.IDs = h.storedIDs(r)
	}

	// A fast clock has moved records into later windows. A replay must move them again, or they would fall back into
	// windows that are written.
	if watermark := r.progress().highest; r.rules < 5 && watermark > windows.MinTick {
		r.run.LimitsLeadsFrom = new(watermark + 1)
	}
}

// storedIDs returns pipeline.Former.IDs. An ID is a hash of a plan, and the old plans cannot be made any more. But a core
// lists the queries of a run in a fixed order, so the IDs that have changed are paired by their order.
func (h *Hub) storedIDs(r *storedRun) pipeline.Names {
	names := eventlog.NamesOf(h.Name)
	pairs := map[string]string{}

	for _, e := range r.entries {
		present, err := pipelines.New(pipelines.Options{
			Source: e.topic, FromDevices: e.topic == names.DeviceLog, Merges: slices.Contains(names.Shuffles[:], e.topic),
			SinglePartition: e.partitions == 1 || slices.Contains(r.run.Single, e.topic),
		}, 0).IDsOf(r.run.Of(r.definition))
		if err != nil { // the pipeline reports why it cannot run
			continue
		}

		var stored []string
		for _, entry := range e.list {
			if i := slices.Index(present, entry.ID); i >= 0 {
				present = slices.Delete(present, i, i+1)
			} else {
				stored = append(stored, entry.ID)
			}
		}

		// A core may still list a run that has just retired, before the present one.
		for i := range min(len(present), len(stored)) {
			pairs[hashIn(present[len(present)-1-i])] = hashIn(stored[len(stored)-1-i])
		}
	}
	return pipeline.NamesOf(pairs)
}

func hashIn(id string) string { return strings.TrimPrefix(id, pipelines.NameOf(id)+"@") }

// suspensionAdvice continues the cause of a suspension.
func (h *Hub) suspensionAdvice(ctx context.Context, p *storedPipeline) (advice string, _ error) {
	if p.current().refusal == nil {
		advice = fmt.Sprintf("; to accept the new meaning, run '%s'", shellword.Gemello("pipeline", "resume").Operands(p.name))
	}

	expires, err := h.firstExpiry(ctx, p.current())
	if err != nil || expires.IsZero() {
		return advice, err
	}
	return advice + "; the input that the pipeline needs begins to expire on " + expires.UTC().Format(time.DateOnly), nil
}

// firstExpiry returns when retention can delete the first record that a suspended run needs, or the zero time if never.
func (h *Hub) firstExpiry(ctx context.Context, r *storedRun) (first time.Time, _ error) {
	cores, err := h.coresOf(ctx, r.script)
	if err != nil {
		return first, err
	}

	now, names := h.Now(), eventlog.NamesOf(h.Name)
	for _, at := range cores {
		configs, _ := h.Log.DescribeConfigs(ctx, at.topic) // without the right to ask, the cause has no date
		retention, _ := configs[at.topic].Number(eventlog.ConfigRetention)
		if retention <= 0 || slices.Contains(names.Shuffles[:], at.topic) {
			continue
		}

		there, err := h.Log.PartitionOffsets(ctx, at.topic, at.partition)
		if err != nil {
			return first, err
		}
		oldest, err := h.Log.FirstMatch(ctx, at.topic, at.partition, max(there.Start, r.oldestNeeded(at)), there.Stable, func(*eventlog.Record) bool { return true })
		if err != nil {
			return first, err
		}

		arrived := now
		if oldest != nil {
			arrived = oldest.Timestamp
		}
		if expires := arrived.Add(time.Duration(retention) * time.Millisecond); first.IsZero() || expires.Before(first) {
			first = expires
		}
	}

	if !first.IsZero() && first.Before(now) {
		return now, nil
	}
	return first, nil
}

// oldestNeeded returns the first offset that a run's successor reads in a partition, or 0 if that is not known.
func (r *storedRun) oldestNeeded(at core) int64 {
	var rewinds []int64
	for _, e := range r.entries {
		for _, entry := range e.list {
			if e.topic == at.topic && e.partition == at.partition {
				rewinds = append(rewinds, entry.Rewind)
			}
		}
	}

	if len(rewinds) == 0 {
		return 0
	}
	return slices.Min(rewinds)
}

// joined returns a change that makes several changes of different settings.
func joined(changes []change) change {
	return func(values map[string][]byte) (all []settings.Entry, _ error) {
		for _, changed := range changes {
			entries, err := changed(values)
			if err != nil {
				return nil, err
			}
			all = append(all, entries...)
		}
		return all, nil
	}
}
