package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// lostRowsShownFor is the default retention of a topic, after which the lost rows would have expired anyway.
const lostRowsShownFor = 7 * 24 * time.Hour

// doubt returns a gap that lasts until the owner accepts it. It is for rows that no repair can compute.
func doubt(topics []string, written windows.Span, format string, args ...any) settings.Gap {
	return settings.Gap{Text: fmt.Sprintf(format, args...), Until: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), Topics: topics, Written: written}
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// actorsLack returns the doubt about actors that have missed their input. All their later rows depend on that state.
func actorsLack(topics []string, backedUp, now time.Time) settings.Gap {
	return doubt(topics, windows.Since(windows.TickOf(backedUp)),
		"the state of the actors lacks the messages from %s to %s, apart from any that are sent again, because the hub was restored from a backup", timeText(backedUp), timeText(now))
}

// topicsOf returns the topics that some of the queries write.
func topicsOf(queries []*sql.Query, wanted func(*sql.Query) bool) (topics []string) {
	for _, q := range queries {
		if wanted(q) && !slices.Contains(topics, q.Into) {
			topics = append(topics, q.Into)
		}
	}
	return topics
}

// withGaps returns the course of a pipeline with further gaps, given its stored value, which may be nil.
func withGaps(name string, value []byte, gaps ...settings.Gap) (settings.Entry, error) {
	course, err := settings.ParseCourse(name, value)
	if err != nil {
		return settings.Entry{}, err
	}

	for _, gap := range gaps {
		reach.AddGap(&course, gap)
	}
	return course.Entry(name)
}

// rereads reports whether a restored query has a position in a topic that has outlasted the hub. With a filter, it
// considers only some topics. The position may be nil.
func (at *position) rereads(query int, filter func(topic string) bool) bool {
	if at == nil || query >= len(at.Queries) {
		return false
	}
	return slices.ContainsFunc(at.Queries[query].Sources, func(topic string) bool {
		return at.Course.Current.Starts[topic] != nil && (filter == nil || filter(topic))
	})
}

// findRepeats returns the topics that get some rows twice. That happens on the same Kafka cluster, if the earlier hub
// has gone on after the backup: the restored queries continue at older positions, and their readers see both rows.
func (r *restorer) findRepeats(ctx context.Context) (map[string]bool, error) {
	repeats := map[string]bool{}
	queries := restoredQueries(r.Plan.positioned, r.Plan.positions)

	for _, q := range queries {
		if !q.at.rereads(q.index, nil) {
			continue
		}

		wroteOn, err := r.hasRowsSinceBackup(ctx, q.plan.Into)
		if err != nil {
			return nil, fmt.Errorf("cannot tell whether pipeline %s has written rows since the backup: %w", q.pipeline, err)
		}
		repeats[q.plan.Into] = repeats[q.plan.Into] || wroteOn
	}

	// A query without windows passes the repeats of its source on. No chain is longer than the list of queries.
	for range queries {
		for _, q := range queries {
			if !q.plan.FollowsWindow() && q.at.rereads(q.index, func(topic string) bool { return repeats[topic] }) {
				repeats[q.plan.Into] = true
			}
		}
	}
	return repeats, nil
}

func (r *restorer) hasRowsSinceBackup(ctx context.Context, topic string) (bool, error) {
	if _, err := r.Log.Topic(ctx, topic); errors.Is(err, eventlog.ErrNoTopic) {
		return false, nil
	}

	since, err := r.Log.OffsetsSince(ctx, topic, r.header.Created)
	if err != nil {
		return false, err
	}
	ends, err := r.Log.Stable(ctx, topic)
	if err != nil {
		return false, err
	}

	for p, end := range ends {
		row, err := r.Log.FirstMatch(ctx, topic, p, since[p], end, func(*eventlog.Record) bool { return true })
		if err != nil || row != nil {
			return row != nil, err
		}
	}
	return false, nil
}

// noteDoubts adds the doubts about the rows of actors and of other queries without windows to the pipelines' courses.
func (r *restorer) noteDoubts(hasRows func(topic string) bool) error {
	values := r.settingValues()
	for _, name := range r.Plan.pipelines {
		var d pipelines.Definition
		if json.Unmarshal(values[settings.Pipeline+name], &d) != nil {
			continue // the node reports the damaged definition
		}

		gaps := r.doubtsOf(&d, hasRows)
		if len(gaps) == 0 {
			continue
		}

		e, err := withGaps(name, values[settings.PipelineCourse+name], gaps...)
		if err != nil {
			return err
		}
		r.settings = append(r.settings, e)
	}
	return nil
}

func (r *restorer) doubtsOf(d *pipelines.Definition, hasRows func(topic string) bool) (gaps []settings.Gap) {
	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	at, backedUp := r.Plan.positions[d.Name], r.header.Created
	since := windows.Since(windows.TickOf(backedUp))

	rereads := func(q *sql.Query, filter func(topic string) bool) bool {
		return at.rereads(slices.Index(queries, q), filter)
	}
	readsRepeats := func(q *sql.Query) bool { return rereads(q, func(topic string) bool { return r.repeats[topic] }) }
	readsDevices := func(q *sql.Query) bool {
		return slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.FromDevices })
	}

	missesInput := func(q *sql.Query) bool { return q.HasActor() && (readsDevices(q) || !rereads(q, nil)) }
	if topics := topicsOf(queries, missesInput); len(topics) > 0 {
		gaps = append(gaps, actorsLack(topics, backedUp, r.Now))
	}

	countsTwice := func(q *sql.Query) bool { return q.HasActor() && readsRepeats(q) }
	if topics := topicsOf(queries, countsTwice); len(topics) > 0 {
		gaps = append(gaps, doubt(topics, since, "the actors may count the rows from %s to %s twice, because a restore has made their source repeat those rows",
			timeText(backedUp), timeText(r.Now)))
	}

	writesTwice := func(q *sql.Query) bool { return !q.FollowsWindow() && r.repeats[q.Into] && !countsTwice(q) }
	if topics := topicsOf(queries, writesTwice); len(topics) > 0 {
		gaps = append(gaps, doubt(topics, since, "the rows from %s to %s may be there twice, because the hub was restored from a backup",
			timeText(backedUp), timeText(r.Now)))
	}

	losesRows := func(q *sql.Query) bool { return !q.FollowsWindow() && !hasRows(q.Into) }
	if topics := topicsOf(queries, losesRows); len(topics) > 0 {
		gap := doubt(topics, windows.UpTo(windows.TickOf(backedUp)), "the rows before %s are gone unless a history keeps them, because the hub was restored from a backup file", timeText(r.Now))
		gap.Until = r.Now.Add(lostRowsShownFor).UTC()
		gaps = append(gaps, gap)
	}
	return gaps
}
