package past

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// TimeIndex lets the consecutive replays of a long range skip files. Its zero value is empty, and only one
// replay may use it at a time.
//
// The history knows the $time of its files, but a message of any later day can have any time in its payload. So
// each piece of a year would read the rest of the year. Instead, the first replay notes the oldest event time for
// each hour of arrival. The messages of a past hour never become more, except by imports, which are always read.
type TimeIndex struct {
	definition pipeline.Definition
	since      windows.Tick // earlier event times are not noted
	complete   windows.Span // the arrival times whose messages are all noted
	oldest     oldestByHour
}

// oldestByHour has an event time for each hour of arrival, counted from 1970.
type oldestByHour map[int64]windows.Tick

const hourMillis = int64(windows.Hour / windows.Millisecond)

func (o oldestByHour) note(hour int64, t windows.Tick) {
	if known, ok := o[hour]; !ok || t < known {
		o[hour] = t
	}
}

func (x *TimeIndex) serves(r *replay) bool {
	return x.oldest != nil && x.definition == *r.definition && x.since <= r.events.First()
}

// selectParts drops the parts that the index rules out. If the index does not serve the replay, it prepares the
// parts for filling the index instead.
func (r *replay) selectParts(q *Query, parts []*part) []*part {
	x := r.Index
	indexed := func(p *part) bool { return p.source == history.Devices && p.info.Imported == 0 && p.measured.IsZero() }

	// Without TIMESTAMP BY, the filter has selected the files already.
	hasOwnTime := slices.ContainsFunc(q.leaves, func(l *sql.Query) bool { return l.Timestamp != nil })
	isIndexable := !slices.ContainsFunc(q.leaves, (*sql.Query).TimeReadsTwin) && q.payload.Format != pipeline.Sparkplug
	isUseful := r.Devices == nil && hasOwnTime
	if x == nil || !isUseful || !isIndexable {
		return parts
	}
	if x.serves(r) {
		return slices.DeleteFunc(parts, func(p *part) bool { return indexed(p) && x.allAfter(p.info, r.events.Last()) })
	}
	for _, p := range parts {
		if indexed(p) {
			p.eventTimes = oldestByHour{}
		}
	}
	return parts
}

// allAfter reports whether all event times of a part are known to be after a time, or before x.since.
func (x *TimeIndex) allAfter(p history.PartInfo, t windows.Tick) bool {
	if !x.complete.Covers(p.Arrived()) {
		return false
	}
	for hour := p.MinTime / hourMillis; hour <= p.MaxTime/hourMillis; hour++ {
		if oldest, ok := x.oldest[hour]; ok && oldest <= t {
			return false
		}
	}
	return true
}

// fillIndex takes what the workers have noted, after they have read all parts in full.
func (r *replay) fillIndex(parts []*part) {
	x := TimeIndex{definition: *r.definition, since: r.events.First(), oldest: oldestByHour{}}
	x.complete = x.complete.WithFromMillis(r.firstArrival().Millis())
	for _, p := range parts {
		for hour, t := range p.eventTimes {
			x.oldest.note(hour, t)
			x.complete = x.complete.WithToMillis(max(x.complete.ToMillis(), (hour-1)*hourMillis)) // the newest hours may still get messages
		}
	}
	if len(x.oldest) > 0 {
		*r.Index = x
	}
}
