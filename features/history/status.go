package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// statusTimeout keeps "gemello status" usable while the bucket or the log is down.
	statusTimeout = 3 * time.Second
	// vacancyShown is how long no node may be recording before that is a problem. A takeover is shorter.
	vacancyShown = 30 * time.Second
)

// Status implements [statusapi.History].
func (k *keeper) Status(ctx context.Context) statusapi.Status {
	s := statusapi.Status{Enabled: true, Location: k.location.Locate(""), MaxBytes: int64(k.p.Config.History.MaxBytes)}
	var unreadable []statusapi.Problem
	s.Sources, unreadable = k.readSources(ctx)
	for i := range s.Sources {
		s.Bytes += s.Sources[i].Bytes
	}
	s.Results = k.readMirrors(ctx)
	s.Node, s.Problems = k.survey(ctx)
	for _, p := range unreadable {
		if !slices.ContainsFunc(s.Problems, func(known statusapi.Problem) bool { return known.Source == p.Source && known.Waits() }) {
			s.Problems = append(s.Problems, p)
		}
	}
	return s
}

// readSources reads the state of all sources from the location and the log, and notes the files that
// are missing or damaged. Few calls run at a time, because each makes requests for every source.
func (k *keeper) readSources(ctx context.Context) (sources []statusapi.Source, problems []statusapi.Problem) {
	place, _ := k.reading.Wait(ctx, share.FromContext(ctx), 1) // fails only if ctx ends, and then every source fails at once
	defer place.Release()
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	sources = []statusapi.Source{{Source: history.Devices, Keep: duration.Format(devicesKeep(k.p)), Gaps: []statusapi.Gap{}}}
	purging := map[string]bool{}
	for _, t := range k.topics.List() {
		if purging[t.Name] = t.Purge; t.Keep > 0 {
			sources = append(sources, statusapi.Source{Source: t.Name, Keep: duration.Format(t.Keep), Gaps: []statusapi.Gap{}})
		}
	}
	errs := make([]error, len(sources))
	var all sync.WaitGroup
	for i := range sources {
		if i == 0 || !purging[sources[i].Source] {
			all.Go(func() { errs[i] = k.readSource(ctx, &sources[i]) })
		}
	}
	all.Go(func() { k.lookForAside(ctx) })
	all.Wait()
	for i, err := range errs {
		if err != nil {
			problems = append(problems, k.orLostManifest(unreadable(sources[i].Source, err), err))
		}
	}
	return sources, problems
}

func (k *keeper) readSource(ctx context.Context, s *statusapi.Source) error {
	got, err := k.recorder.Status(ctx, s.Source)
	if s.Unknown = err != nil; err != nil {
		return err
	}
	s.Files, s.Bytes, s.Rows, s.Lag, s.Shortened = got.Files, got.Bytes, got.Rows, got.Lag, got.Shortened
	s.ImportedFrom, s.Unpurged = got.ImportedFrom.UTC(), got.Unpurged
	if got.Started {
		s.From, s.To = got.Begin.UTC().Truncate(time.Second), got.Through.UTC().Truncate(time.Second)
	}
	s.Restarted = got.Restarted.UTC()
	for _, g := range got.Gaps {
		s.Gaps = append(s.Gaps, statusapi.Gap{From: time.UnixMilli(g.From).UTC(), To: time.UnixMilli(g.To).UTC()})
	}
	s.TopDevice, s.TopPercent = got.Top.Device, got.Top.Percent
	// If one of these checks fails, the numbers above are still right, and the next call checks again.
	if got.Started {
		missing, _ := k.recorder.Missing(ctx, s.Source)
		for _, file := range slices.Concat(got.Damaged, missing) {
			k.damage.note(file, finding{source: s.Source})
		}
	} else if s.Unknown, _ = k.recorder.Vanished(ctx, s.Source); s.Unknown {
		k.damage.note(k.store.Locate(s.Source, ""), finding{source: s.Source, vanished: true})
	}
	return nil
}

// report returns what only this node knows. It does no I/O.
func (k *keeper) report() report {
	r := report{Node: k.p.Node, Recording: k.recording()}
	if r.Recording {
		k.mu.Lock()
		r.Problems = slices.Clone(k.topicProblems)
		k.mu.Unlock()
		for _, s := range k.sourcesWithMirrors() {
			if err := k.recorder.Trouble(s.Name).Err; err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
				r.Problems = append(r.Problems, k.orLostManifest(failure(s.Name, err), err))
			}
		}
	}
	if err := k.settleErr.Load(); err != nil && !k.isSettled() {
		r.Problems = append(r.Problems, failure(history.Devices, *err))
	}

	r.Problems = append(r.Problems, k.damageProblems()...)
	if r.Recording && k.hasAside.Load() { // the other nodes do not look for it regularly
		r.Problems = append(r.Problems, setAside(k.location.Locate(asideDir)))
	}
	return r
}

// survey asks all nodes, and returns the node that records and the problems of the whole hub.
func (k *keeper) survey(ctx context.Context) (node string, problems []statusapi.Problem) {
	problems = []statusapi.Problem{}
	reports := append(k.collect(ctx, nil), k.report())
	slices.SortFunc(reports, func(a, b report) int { return strings.Compare(a.Node, b.Node) })
	for _, r := range reports {
		if r.Recording {
			node = r.Node
		}
		for _, p := range r.Problems {
			if !slices.Contains(problems, p) {
				problems = append(problems, p)
			}
		}
	}
	now := k.p.Clock.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	if node != "" || !k.isSettled() {
		k.lastRecorded = now
	}
	if cause := k.apart(); cause != "" {
		problems = slices.Insert(problems, 0, notShared(cause))
	} else if now.Sub(k.lastRecorded) >= vacancyShown {
		problems = slices.Insert(problems, 0, noRecorder())
	}
	return node, problems
}

// apart says which nodes use another location than this node, and is empty if none does.
func (k *keeper) apart() string {
	if k.sharing == nil {
		return ""
	}
	return k.sharing.Status().Cause
}

// off is the [statusapi.History] of a node without a history. Its value is the reason.
type off string

func (o off) Status(context.Context) statusapi.Status {
	return statusapi.Status{Reason: string(o), Sources: []statusapi.Source{}, Problems: []statusapi.Problem{}}
}

func (o off) Flush(context.Context, bool) error {
	return fmt.Errorf("%w: there is no history to flush, because %s", device.ErrArgument, string(o))
}

func (o off) Restore(context.Context, statusapi.RestoreRequest, device.Audit) (statusapi.Restored, error) {
	return statusapi.Restored{}, fmt.Errorf("%w: there is no history to restore, because %s", device.ErrArgument, string(o))
}

func (o off) DeleteSetAside(context.Context, device.Audit) (statusapi.DeletedAside, error) {
	return statusapi.DeletedAside{}, fmt.Errorf("%w: there is no history to delete, because %s", device.ErrArgument, string(o))
}
