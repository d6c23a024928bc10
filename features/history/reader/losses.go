package reader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// failures collects the files that the scans of a snapshot could not read.
type failures struct {
	mu      sync.Mutex
	lost    []history.Loss
	passing error // a failure that may not happen again, such as that of a bucket
}

func (f *failures) note(file *manifest.File, err error, lasting bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if loss := lossOf(file, reasons.LostFile); !lasting {
		f.passing = err
	} else if !slices.Contains(f.lost, loss) {
		f.lost = append(f.lost, loss)
	}
}

func (f *failures) get() ([]history.Loss, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.lost), f.passing
}

func lossOf(f *manifest.File, reason reasons.Code) history.Loss {
	return history.Loss{Arrived: f.Arrived(), Measured: f.Measured.Span(), Imported: isImported(*f), Reason: reason}
}

// lossThrough returns the loss of all records that had arrived by a time. The time 0 gives an empty loss.
func lossThrough(ms int64, reason reasons.Code) history.Loss {
	if ms == 0 {
		return history.Loss{}
	}
	return history.Loss{Arrived: windows.BetweenMillis(0, ms), Reason: reason}
}

// losses implements [history.Snapshot.Losses].
//
// The snapshot's warnings cannot serve. They also report that a young source has no older records, and they
// overlook an emptied partition, compaction, and retention during a scan.
func (q *query) losses(ctx context.Context) ([]history.Loss, error) {
	all, err := q.failures.get()
	if err := errors.Join(q.unreadable, err); err != nil {
		// The cause is not wrapped, because a caller would take a FileError for a lasting loss.
		return nil, fmt.Errorf("cannot tell whether the past of %s is complete: %s", q.source, err.Error())
	}
	var facts witness.Facts
	if q.o.Facts != nil {
		if facts, err = q.o.Facts(ctx, q.source); err != nil {
			return nil, err
		}
	}
	var log logLosses
	if q.view != nil {
		if log, err = q.lossesOfLog(ctx, &facts); err != nil {
			return nil, fmt.Errorf("cannot tell which records of %s the log has deleted: %w", q.source, err)
		}
	}
	all = append(all, lossThrough(log.compacted, reasons.LostToCompaction), lossThrough(facts.Forgotten, reasons.LostToDeletion))
	if q.manifest != nil {
		all = append(all, q.lossesOfHistory(log)...)
	} else {
		all = append(all, lossThrough(log.trimmed, reasons.LostFromLog), lossThrough(log.replaced, reasons.LostWithTopic),
			history.Loss{Arrived: facts.Imported.Span(), Imported: true, Reason: reasons.LostFile})
		for _, g := range q.restores() {
			all = append(all, lossIn(g))
		}
		if q.o.Setback != nil {
			lost := q.o.Setback()
			all = append(all, history.Loss{Arrived: lost, Reason: reasons.LostToSetback, GoneBy: lost.ToMillis()})
		}
	}
	if q.source != history.Devices { // in a topic, $time can be a member of the payload
		for i := range all {
			all[i].Measured = windows.Span{}
		}
	}
	return slices.DeleteFunc(all, func(l history.Loss) bool { return l.Arrived.IsEmpty() }), nil
}

// logLosses has, for each cause, the time through which the log may lack records, or 0.
type logLosses struct{ trimmed, compacted, replaced int64 }

// lossesOfLog looks at the log again, so that the result covers what was deleted during the scans.
func (q *query) lossesOfLog(ctx context.Context, facts *witness.Facts) (lost logLosses, err error) {
	_, now := q.o.Log.Now()
	view, err := logsource.Look(ctx, q.o.Log, q.o.Hub, q.source, now.UnixMilli())
	if err != nil {
		return lost, err
	}
	if view.Topic.ID != q.view.Topic.ID || len(view.Ranges) < len(q.view.Ranges) {
		return lost, errors.New("the topic was created again while it was read")
	}
	var expired int64 // a producer may have dated the oldest remaining record before the records that have expired
	if !view.Devices {
		all, err := q.o.Log.DescribeConfigs(ctx, view.Topic.Name)
		if err != nil {
			return lost, err
		}
		configs := all[view.Topic.Name]
		if lag, _ := configs.Number(eventlog.ConfigCompactionLag); configs.HasPolicy("compact") {
			lost.compacted = max(view.Now-lag, 0)
		}
		if retention, _ := configs.Number(eventlog.ConfigRetention); retention > 0 {
			expired = view.Now - retention
		}
		lost.replaced = facts.ReplacedBy(view.TopicID(), view.Now)
	}
	for _, p := range q.partitions() {
		start := view.Ranges[p].Start
		if start == 0 {
			continue
		}
		first, err := view.FirstAt(ctx, p, start)
		if err != nil {
			return lost, err
		}
		through, known := facts.ArrivedBy(view.TopicID(), p, start)
		if !known {
			through = view.Now
		}
		if first.Found {
			through = min(through, max(first.Time, expired, 1))
		}
		lost.trimmed = max(lost.trimmed, through)
	}
	return lost, nil
}

// lossesOfHistory returns the losses of a source that has a manifest.
func (q *query) lossesOfHistory(log logLosses) []history.Loss {
	m := q.manifest
	all := []history.Loss{lossThrough(m.Restarted, reasons.LostFile)}
	oneTopic := q.view != nil && len(m.Positions) == 1 && m.Current().TopicID == q.view.TopicID()
	if oneTopic { // otherwise, the gaps say what was lost between the topics
		all = append(all, lossThrough(log.replaced, reasons.LostWithTopic))
	}
	for _, g := range slices.Concat(m.Gaps, q.resumed.Gaps) {
		all = append(all, lossIn(g))
	}
	for _, r := range m.Lost {
		all = append(all, history.Loss{Arrived: r.Arrived.Span(), Measured: r.Measured.Span(), Imported: r.Imported, Reason: reasons.LostInGap})
	}
	var copied []history.Loss
	for _, r := range m.Removals() {
		loss := history.Loss{Arrived: r.Arrived.Span(), Measured: r.Measured.Span(), Imported: r.Imported, Reason: reasonOf(r.Cause)}
		if r.Imported {
			all = append(all, loss)
		} else {
			copied = append(copied, loss)
		}
	}
	if q.fromLog.IsZero() {
		return append(all, copied...)
	}
	// The log was read in place of all files of a period, also of those that remain; see copiedParts.
	for i := range m.Files {
		if f := &m.Files[i]; !isImported(*f) && f.Arrived().Overlaps(q.fromLog) {
			copied = append(copied, endBefore(lossOf(f, reasonOf(m.Begin.Cause)), q.fromLog.ToMillis()))
		}
	}
	for _, loss := range copied {
		if oneTopic || (q.view.Devices && log.trimmed > 0) {
			loss = endBefore(loss, lossThrough(log.trimmed, loss.Reason).Arrived.ToMillis())
		}
		all = append(all, loss)
	}
	return all
}

func lossIn(g manifest.Gap) history.Loss {
	loss := history.Loss{Arrived: windows.BetweenMillis(g.From, g.To), Reason: reasons.LostInGap}
	if g.Cause == manifest.LogRestored {
		loss.Reason = reasons.LostToRestore
	}
	if g.Cause != manifest.LogRetention { // retention deletes records long after their arrival
		loss.GoneBy = g.To
	}
	return loss
}

// endBefore limits a loss to the records that arrived before a time.
func endBefore(l history.Loss, ms int64) history.Loss {
	l.Arrived = l.Arrived.WithToMillis(min(l.Arrived.ToMillis(), ms))
	l.Measured = l.Measured.WithToMillis(min(l.Measured.ToMillis(), ms+sql.MaxClockLead.Millis()))
	return l
}

func reasonOf(cause manifest.Cause) reasons.Code {
	switch cause {
	case manifest.Expired:
		return reasons.LostToExpiry
	case manifest.SizeLimit:
		return reasons.LostToSizeLimit
	default:
		return reasons.LostFromLog
	}
}
