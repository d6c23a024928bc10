package input

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// A record gets its timestamp before it is durable, and only then can a probe see it. These are the
// times that a watermark allows for that. A log in another process also has a clock of its own.
const (
	embeddedSlack = 250 * windows.Millisecond
	remoteSlack   = windows.Second
)

// Slack returns how long after a time a probe can first move the watermark to that time.
func (in *Input) Slack() windows.Tick {
	if in.o.Log.Remote() {
		return remoteSlack
	}
	return embeddedSlack
}

func idText(id [16]byte) string {
	if id == [16]byte{} {
		return ""
	}
	return hex.EncodeToString(id[:])
}

// Refresh finds out whether the topic was deleted, replaced, enlarged or shortened, and resumes
// the partitions that are not being fetched. It also probes the ends. The source is stale after an error.
func (s *Source) Refresh(ctx context.Context) error {
	s.stale = true
	info, err := s.in.o.Log.Topic(ctx, s.topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		s.startOver()
		// The time moves on, so that the timers of the topic's rules still fire.
		s.stale, s.missing, s.watermark = false, true, max(s.watermark, s.in.o.Now()-s.in.Slack())
		return nil
	}
	if err != nil {
		return err
	}
	id := idText(info.ID)
	if id != s.id && id != "" && s.id != "" || int(info.Partitions) < len(s.lanes) {
		s.startOver()
	}
	s.id, s.missing = id, false
	for len(s.lanes) < int(info.Partitions) {
		s.addLane(s.rest)
	}
	s.rest = Beginning
	if slices.ContainsFunc(s.lanes, func(l *lane) bool { return l.assignment == 0 }) {
		err = s.resume(ctx, info)
	} else {
		err = s.Probe(ctx, true)
	}
	s.stale = err != nil
	return err
}

// startOver forgets a topic that was deleted, so that a topic of the same name is read from its beginning.
func (s *Source) startOver() {
	if s.id != "" {
		s.in.o.OnGap(s, Gap{Records: s.Unread(), Cause: "the topic was deleted"})
	}
	s.dropLanes()
	s.id, s.rest = "", Beginning
}

// resume assigns the partitions that are not being fetched.
func (s *Source) resume(ctx context.Context, topic eventlog.TopicInfo) error {
	at := s.in.o.Now()
	ranges, err := s.in.o.Log.Offsets(ctx, s.topic)
	if err != nil {
		return err
	}
	for _, l := range s.lanes {
		r, ok := ranges[l.number]
		if !ok {
			return fmt.Errorf("cannot read topic %s: the log has no offsets for partition %d", s.topic, l.number)
		}
		if l.assignment == 0 {
			if err := l.retrace(ctx, topic, r); err != nil {
				return err
			}
			s.place(l, r)
			l.end, l.probe.end, l.probe.at = 0, 0, l.through // they may be beyond the end
			l.assignment = s.in.reader.Assign(s.topic, l.number, l.next)
		}
		l.probed(r.Stable, r.High, at-s.in.Slack())
	}
	s.unordered = false
	return nil
}

// place moves the position of a partition into the range that the log has.
func (s *Source) place(l *lane, r eventlog.Range) {
	switch {
	case l.next == end:
		l.next = r.Stable
	case l.next == Beginning:
		l.next = r.Start
	case l.next < r.Start:
		lost := s.in.o.Log.Gaps(s.topic, l.number).Count(l.next, r.Start)
		s.in.o.OnGap(s, Gap{Records: lost, Cause: "the log deleted records before they were read"})
		l.next = r.Start
	case l.next > r.High:
		s.in.o.Log.ReportSetback(eventlog.Setback{Topic: s.topic, Partition: l.number, Was: l.next, Next: r.Stable})
		s.in.o.OnGap(s, Gap{Cause: "the topic ends before the position up to which it was read"})
		l.next = r.Stable
	}
}

// Probe asks the log where the partitions end. When the source has been read up to there, its
// watermark is about the time of the call.
//
// Records of open transactions may have earlier timestamps than that. If transactions is true, the
// watermark waits for them, which takes more requests to the log.
func (s *Source) Probe(ctx context.Context, transactions bool) error {
	if s.missing {
		return s.Refresh(ctx)
	}
	at := s.in.o.Now() - s.in.Slack()
	ranges, err := s.ranges(ctx, transactions)
	if err != nil {
		s.stale = true
		return err
	}
	for _, l := range s.lanes {
		if r, ok := ranges[l.number]; ok {
			l.probed(r.Stable, r.High, at)
		}
	}
	s.stale = s.stale || len(ranges) != len(s.lanes)
	s.unordered = false
	return nil
}

func (s *Source) ranges(ctx context.Context, transactions bool) (map[int32]eventlog.Range, error) {
	if transactions {
		return s.in.o.Log.Offsets(ctx, s.topic)
	}
	stable, err := s.in.o.Log.Stable(ctx, s.topic)
	ranges := make(map[int32]eventlog.Range, len(stable))
	for p, offset := range stable {
		ranges[p] = eventlog.Range{Stable: offset, High: offset}
	}
	return ranges, err
}

// probed notes that all records that arrived before a time lie before the offset high.
func (l *lane) probed(stable, high int64, at windows.Tick) {
	l.end = max(l.end, stable)
	// An earlier probe stays until it is reached. Otherwise a reader that is always a little behind would reach none.
	if l.settle(); l.next >= l.probe.end {
		l.probe.end, l.probe.at = high, at
	}
}
