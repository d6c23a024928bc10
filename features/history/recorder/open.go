package recorder

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// sessionStride is how far a new session raises the manifest's number. A writer with another log
// checks the location before each commit, so it cannot get that far unnoticed.
const sessionStride = 1000

// purpose says why a session is opened.
type purpose int

const (
	toRecord purpose = iota // for the first time since this node was given the source
	toRecordAgain
	toDelete
)

// open begins a session and publishes its first manifest. With toDelete, it returns nil if the
// source has no history.
func (r *Recorder) open(ctx context.Context, source Source, why purpose) (*session, error) {
	ledger, last, err := r.openLedger(ctx, source)
	if err != nil {
		return nil, err
	}
	s := &session{Recorder: r, source: source.Name, mirror: source.Mirror, ledger: ledger, writing: map[string]bool{}, unswept: true}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	if err := s.takeOver(ctx, last, why); err != nil || s.current == nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *session) takeOver(ctx context.Context, last entry, why purpose) error {
	store := s.o.Store
	base, newest, err := s.loadBase(ctx, last)
	if err != nil || base == nil && why == toDelete {
		return err
	}

	isHistory := base != nil && !base.Deleted && !base.Mirror
	if isHistory && s.mirror {
		if why == toDelete {
			return nil
		}
		return fmt.Errorf("%s has the history of an earlier topic with this name; move that folder away, or keep it with gemello topic set --history",
			store.Locate(s.source, ""))
	}

	// Every manifest that was written through this log has a number that the ledger has seen.
	foreign := last.Number > 0 && manifest.NumberOf(newest) > last.Number
	if foreign && why == toRecordAgain {
		if err := s.ledger.commit(ctx, last); err != nil {
			return err // the manifest is that of a later session on this log
		}
		return fmt.Errorf("another copy of this hub, such as one that was restored from a backup, now writes the history in %s; "+
			"stop that copy or give it another history.location, and then restart this node", store.Locate(s.source, ""))
	}
	var now int64
	s.opened, now = s.o.now()
	m := &manifest.Manifest{Hub: store.HubID(), Source: s.source}
	switch {
	case why == toDelete:
		m.Deleted = true
	case base == nil:
		err = s.beginAtEmptyLocation(ctx, m, last, now)
	case base.Deleted:
		err = s.removeFiles(ctx, base.Number) // the deletion may have been interrupted
	case base.Mirror && s.mustReplace(ctx, base, foreign, now):
		m.Retired = retiredWith(base)
	default:
		m = base.Clone()
		// A restart or a failover counts as uptime. A longer pause cannot be told from a clock that was set.
		s.openedUptime = m.Uptime + min(max(now-m.Time, 0), s.o.Hour.Milliseconds())
		for i := range m.Files {
			m.Files[i].Damaged = false // the operator may have restored the file
		}
		if m.Fields == nil {
			m.Fields, err = s.recoverFields(ctx, m)
		}
		if newest != base.Name() {
			s.o.Logger.Warn("the newest manifest of the history is damaged, so the history continues from the previous manifest", "file", store.Locate(s.source, newest))
		}
	}
	if err != nil {
		return err
	}
	m.Number, m.Writer = max(last.Number, manifest.NumberOf(newest))+sessionStride, manifest.RandomID()
	m.Mirror = s.mirror && !m.Deleted
	var lost int64
	if !m.Deleted && s.o.Log != nil {
		if lost, err = s.findPosition(ctx, m, foreign, now); err != nil {
			return err
		}
	}
	// This fails on a full disk, where the session is still needed to delete old files.
	_ = store.Files().Prepare(ctx, manifest.FilePrefix(s.source))
	if err := s.publish(ctx, m, newest); err != nil {
		return err
	}
	s.reportLost(lost)
	s.current, s.through, s.fields = m, m.Current().Through, m.Fields
	return nil
}

// beginAtEmptyLocation prepares the first manifest of a location. If the location was emptied or
// unmounted, waiting would lose the records that the log still has, so the history begins again
// and warns. Should the old files come back, the next session continues from their manifest.
func (s *session) beginAtEmptyLocation(ctx context.Context, m *manifest.Manifest, last entry, now int64) error {
	store := s.o.Store
	knownLocation := last.Location == store.Files().Locate("")
	prefix := ""
	if knownLocation || last.Number > 0 && last.Location == "" {
		// The last session may have stored recent files here before it noticed the loss. The ledger
		// names no location if that session had committed no files.
		prefix = "date="
	}
	if err := store.CheckEmpty(ctx, s.source, prefix); err != nil {
		return err
	}
	if knownLocation && !s.mirror {
		m.Restarted = now
		s.o.Logger.Warn("the files of the history have disappeared, so the history begins again with the records in the log; check that the location is mounted",
			"location", store.Locate(s.source, ""))
	}
	return nil
}

// findPosition makes the manifest continue in the source's present topic, and returns how many
// offsets were lost.
func (s *session) findPosition(ctx context.Context, m *manifest.Manifest, suspect bool, now int64) (lost int64, err error) {
	view, err := logsource.Look(ctx, s.o.Log, s.o.Hub, s.source, now)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return 0, nil // the files still expire, and the topic may be created later
	}
	if err != nil {
		return 0, err
	}
	if s.mirror {
		return 0, s.positionMirror(ctx, view, m)
	}

	resumed, err := view.Resume(ctx, m, suspect)
	if err != nil {
		return 0, err
	}
	begins := len(m.Positions) == 0
	applyResumed(m, resumed)
	if begins && m.Begin.Cause == manifest.LogRetention {
		err = s.noteEmptied(ctx, m, view)
	}
	return resumed.Lost, err
}

// noteEmptied records what the partitions have lost that are empty when the history begins. The manifest's
// begin goes by the oldest remaining records, so it overlooks those partitions.
func (s *session) noteEmptied(ctx context.Context, m *manifest.Manifest, view *logsource.View) (err error) {
	var facts witness.Facts
	if s.o.Facts != nil {
		if facts, err = s.o.Facts(ctx, s.source); err != nil {
			return err
		}
	}
	for p, r := range view.Ranges {
		through, known := facts.ArrivedBy(view.TopicID(), int32(p), r.Start)
		if !known {
			through = view.Now
		}
		if r.Start > 0 && r.Start == r.High && through > m.Begin.Time {
			m.AddRemoval(manifest.Removal{Arrived: history.Period{To: through + 1}, Cause: manifest.LogRetention})
		}
	}
	return nil
}

func applyResumed(m *manifest.Manifest, r logsource.Resumed) {
	if len(m.Positions) == 0 {
		m.Begin = r.Begin
	}
	m.Sealed = false
	m.SetPosition(r.Position)
	m.AddGaps(r.Gaps...)
}

func (s *session) reportLost(offsets int64) {
	if offsets > 0 {
		s.metrics.lost.WithLabelValues(s.source).Add(float64(offsets))
		s.o.Logger.Warn("the log deleted records before they were copied to the history", "source", s.source, "records", offsets)
	}
}
