package recorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// The memory of a row is taken as firstRowBytes until rows have been seen, and at least as minRowBytes.
const firstRowBytes, minRowBytes = 256, 64

var errBufferFull = errors.New("the buffer of rows is full")

// copyState is what a session remembers between two copies.
type copyState struct {
	last      time.Time // when a copy last reached the end; zero if the next copy is due at once
	polled    time.Time // when the ends of the topic were last looked at
	waiting   int64     // offsets at that look
	rowBytes  int64     // the average memory of an offset
	firstPart int       // the partition with which the next copy begins
	// The topic's retention, or 0 if it has none. retainedBytes applies to each partition.
	retention     time.Duration
	retainedBytes int64
}

// roundOffsets returns how many offsets one copy should take, so that it seldom fills the buffer.
func (s *session) roundOffsets() int64 {
	return max(s.o.BufferBytes*3/4/cmp.Or(s.copier.rowBytes, firstRowBytes), 1)
}

// copyIsDue reports whether enough time has passed or enough records are waiting. With the embedded
// log it makes no request, so that an idle node stays idle.
func (s *session) copyIsDue(ctx context.Context) (bool, error) {
	c := &s.copier
	at, _ := s.o.now()
	if waited := at.Sub(c.last); c.last.IsZero() || waited >= s.o.Interval || c.retention > 0 && waited >= c.retention/4 {
		return true, nil
	}

	// A look at another log is a request, and a hub can have a thousand mirrors.
	if s.mirror && s.o.Log.Remote() && at.Sub(c.polled) < s.o.Interval/10 {
		return false, nil
	}
	c.polled = at

	current, _ := s.manifests()
	next := current.Current().Next
	if next == nil {
		return false, nil
	}
	ends, err := s.o.Log.Stable(ctx, logsource.TopicOf(s.o.Hub, s.source))
	if err != nil {
		// The copy finds out whether the topic is gone.
		return true, ctx.Err()
	}
	total, most := s.lag(next, ends)
	s.metrics.lag.WithLabelValues(s.source).Set(float64(total))
	if s.mirror { // its records are safe in the log
		return c.mirrorIsDue(total, s.roundOffsets()), nil
	}

	threatened := c.retainedBytes > 0 && most*cmp.Or(c.rowBytes, firstRowBytes) >= c.retainedBytes/4
	return total >= s.roundOffsets() || threatened, nil
}

// lag returns how many offsets are not copied yet, in all partitions and in the fullest partition.
func (s *session) lag(next []int64, ends map[int32]int64) (total, most int64) {
	topic := logsource.TopicOf(s.o.Hub, s.source)
	for p, end := range ends {
		if int(p) < len(next) {
			end = s.o.Log.Gaps(topic, p).Count(next[p], end)
		}
		total, most = total+end, max(most, end)
	}
	return total, most
}

// copyRound copies at most one buffer of records, and commits. It reports whether it has reached the
// ends that the topic had when the round began.
func (s *session) copyRound(ctx context.Context) (caughtUp bool, err error) {
	at, now := s.o.now()
	_, uptime := s.clock()
	s.copier.last = time.Time{}
	view, err := logsource.Look(ctx, s.o.Log, s.o.Hub, s.source, now)
	if errors.Is(err, eventlog.ErrNoTopic) {
		s.setThrough(now)
		return true, nil
	}
	if err != nil {
		return false, err
	}
	current, _ := s.manifests()
	resumed, err := s.resume(ctx, view, current)
	if err != nil {
		return false, err
	}
	if s.mirror && isCrowded(current, view) { // queries read the log until merges have made room
		s.copier.last = at
		return true, nil
	}

	position := &resumed.Position
	cut, err := chooseCut(ctx, view, position, s.roundOffsets())
	if err != nil {
		return false, err
	}
	rows := dayBuffers{o: &s.o, now: now, topic: !view.Devices, deleted: s.deleted()}
	defer rows.release()
	reached, err := s.read(ctx, view, position, cut.offsets, &rows)
	if err != nil {
		return false, err
	}
	if reached {
		position.Through = cut.through
	}
	caughtUpBefore := position.CaughtUp
	if caughtUp = reached && cut.all; caughtUp {
		position.CaughtUp = &uptime
	}
	s.setFilling(&rows, caughtUp)
	stored := current.Current()
	if stored.TopicID != position.TopicID || !slices.Equal(stored.Next, position.Next) || len(resumed.Gaps) > 0 || s.needsHeartbeat(current, uptime) {
		// Another log reads by name, and the records may be those of a new topic.
		if topic, err := s.o.Log.Topic(ctx, view.Topic.Name); err != nil || topic.ID != view.Topic.ID {
			return false, cmp.Or(err, fmt.Errorf("topic %s was created again while it was copied", topic.Name))
		}
		if err := s.store(ctx, &rows, caughtUpBefore, func(m *manifest.Manifest) { applyResumed(m, resumed) }); err != nil {
			return false, err
		}
		s.reportLost(resumed.Lost)
	}
	s.setThrough(position.Through)
	if caughtUp {
		s.copier.last = at
		s.metrics.lag.WithLabelValues(s.source).Set(0)
		s.readRetention(ctx, view.Topic.Name)
	}
	return caughtUp, nil
}

// needsHeartbeat reports whether a source without new records should commit anyway. The commit saves
// the uptime, by which files expire, and shortens the gap that a restore would report.
func (s *session) needsHeartbeat(m *manifest.Manifest, uptime int64) bool {
	return !s.mirror && uptime-m.Uptime >= s.o.Hour.Milliseconds()
}

func (s *session) setThrough(ms int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.through = ms
}

func (s *session) setFilling(rows *dayBuffers, caughtUp bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.filling = nil
	if caughtUp {
		return
	}
	for where := range rows.days {
		s.filling = append(s.filling, where.day)
	}
}

func (s *session) readRetention(ctx context.Context, topic string) {
	// If the log does not tell, the previous values or the interval apply.
	if configs, _ := s.o.Log.DescribeConfigs(ctx, topic); configs[topic] != nil {
		ms, _ := configs[topic].Number(eventlog.ConfigRetention)
		s.copier.retention = time.Duration(min(max(ms, 0), 4*s.o.Interval.Milliseconds())) * time.Millisecond
		s.copier.retainedBytes, _ = configs[topic].Number(eventlog.ConfigRetentionBytes)
	}
}

// read adds the rows from a position up to some offsets, and advances the position. It returns false
// if it stopped early, because the buffer was full or the log has deleted the next record.
func (s *session) read(ctx context.Context, view *logsource.View, position *manifest.Position, to []int64, rows *dayBuffers) (reached bool, err error) {
	var offsets int64
	defer func() {
		if offsets > 0 {
			s.copier.rowBytes = max(rows.bytes/offsets, minRowBytes)
		}
	}()
	var correct history.Reread
	if view.Devices && s.o.Overlay != nil {
		if correct, err = s.o.Overlay(ctx, windows.SpanOfMillis(position.Through, view.Now)); err != nil {
			return false, err
		}
	}
	position.Newest = max(position.Newest, view.Now)
	for i := range to {
		p := (s.copier.firstPart + i) % len(to)
		from, next := position.Next[p], &position.Next[p]
		err := view.Copy(ctx, int32(p), from, to[p], &position.Trails[p], correct.Before(func(row *history.Row) error {
			if rows.bytes >= s.o.BufferBytes || !rows.add(row) {
				return errBufferFull
			}
			*next, position.Newest = row.Offset+1, max(position.Newest, row.Time)
			return nil
		}))
		if err == nil {
			*next = to[p]
		}
		offsets += view.Gaps(int32(p)).Count(from, *next)
		if err != nil {
			s.copier.firstPart = p + 1 // so that no partition starves
			if errors.Is(err, errBufferFull) {
				return false, nil
			}
			_, err = view.StartAfter(ctx, int32(p), *next, err) // the next round records the gap
			return false, err
		}
	}
	return true, nil
}

// store writes a file for each day, and commits the files together with a change. caughtUp is the
// uptime at which the source last had no waiting records, or nil.
func (s *session) store(ctx context.Context, rows *dayBuffers, caughtUp *int64, change func(*manifest.Manifest)) error {
	now, uptime := s.clock()
	files := make([]manifest.File, len(rows.days))
	if len(files) > 0 {
		var end func()
		ctx, end = s.o.begin(ctx, "copy")
		defer end()
	}
	defer func() { s.release(files...) }()
	var count int64
	for i, day := range slices.SortedFunc(maps.Keys(rows.days), filing.compare) {
		f := &files[i]
		f.Day, f.ByPeriod, f.Purged = day.day, day.byPeriod, rows.deleted.Stamp()
		if s.source == history.Devices {
			f.Top.Device, f.Top.Percent = rows.days[day].TopKey()
		}
		if err := s.writeRows(ctx, f, rows.days[day]); err != nil {
			return err
		}
		// Rows that waited in the log have aged there. But they cannot be older than the last copy,
		// whatever a clock that was set or a producer's timestamp says.
		f.Uptime = uptime - max(now-s.o.dateOf(f), 0)
		if caughtUp != nil {
			f.Uptime = max(f.Uptime, *caughtUp)
		}
		count += f.Rows
	}
	err := s.commit(ctx, func(m *manifest.Manifest) {
		change(m)
		m.Files = append(m.Files, files...)
		for _, f := range files {
			if m.Begin.Cause == manifest.NothingOlder {
				m.Begin.Time = min(m.Begin.Time, f.MinTime)
			}
		}
	})
	if err == nil {
		s.metrics.copied.WithLabelValues(s.source).Add(float64(count))
	}
	return err
}
