package past

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
)

// rejects has the records, rows and values that a query did not use as they were sent.
type rejects struct {
	remarks remark.Tally
	count   int64 // the events and rows that a pipeline would send to the dead-letter topic
}

func (r *rejects) merge(other *rejects) {
	r.count += other.count
	r.remarks.Merge(other.remarks)
}

// lines returns the warnings of a query. A dropped remainder is usually reported only if the field also has
// fractions. But Avro's whole decimals are bigints, although their authors expect them to divide like decimals.
func (r *rejects) lines(q *Query) []string {
	var misfits []string
	for _, c := range r.remarks.Counts {
		if isMisfit(c) {
			misfits = append(misfits, fmt.Sprintf("%s, and they count as NULL (%s); cast it to text to see them", c.Needs, exampleOf(c)))
		}
		if q.payload.Format == pipeline.Avro && c.Kind == remark.Remainder {
			r.remarks.Add(&remark.Event{Kind: c.Kind, Text: c.Needs, Confirms: true})
		}
	}
	slices.Sort(misfits)
	others := r.remarks
	others.Counts = slices.DeleteFunc(slices.Clone(others.Counts), isMisfit)

	readsTopic := slices.ContainsFunc(q.leaves, func(leaf *sql.Query) bool { return !leaf.FromDevices })
	return append(misfits, others.LinesWith("", remark.Remedies{Devices: !readsTopic && q.payload.IsJSON()})...)
}

func isMisfit(c remark.Count) bool { return c.Kind == sql.Misfit || c.Kind == sql.Unproven }

// exampleOf returns the example of a misfit without the text of its column.
func exampleOf(c remark.Count) string { return strings.Replace(c.Example, ": "+c.Needs, "", 1) }

// failure returns an error if a query in PostgreSQL's dialect has lost a row or a part of a result. Most clients
// hide notices, so only what is a device's fault may be a mere notice.
func (r *rejects) failure(q *Query) error {
	if !q.Outputs[0].Strict {
		return nil
	}

	start := syntax.Pos{Line: 1, Column: 1}
	for _, c := range r.remarks.Counts {
		switch {
		case c.Kind == remark.Failed || c.Kind == remark.NoTime || c.Kind == remark.NotANumber:
			// A row or a value is missing from the result. The query fails, so no row has a shortened list.
			_, reason, _ := strings.Cut(c.Example, ": ")
			reason = strings.Replace(reason, windows.ErrLongList.Error(), "the list is longer than the limit of 10,000 values or 1 MiB; make the groups smaller", 1)
			return sql.CannotCompute(start, c.Cause, sql.InPostgresWords(reason))

		case c.Kind == sql.Unproven && !slices.Contains(r.remarks.Confirmed, c.Needs):
			// No value of the column had the needed type, so the query is at fault and not a device.
			return syntax.ErrorOf(errkind.WrongOperand, start, "",
				"%s, and no value that fits (%s); use another column, or treat this one as text", c.Needs, exampleOf(c))
		}
	}
	return nil
}

// stopAt ends the run at once if an event makes it fail, so that no further rows are sent.
func (r *run) stopAt(e *remark.Event) {
	if r.q.Outputs[0].Strict && e.Kind != remark.Unreadable {
		var alone rejects
		alone.remarks.Add(e)
		if err := alone.failure(r.q); err != nil {
			r.stop(err)
		}
	}
}

// takeErrors describes the errors in env, and clears them.
func takeErrors(env *sql.Env, kind remark.Kind) remark.Event {
	e := env.Failure(kind)
	env.Errors = env.Errors[:0]
	return e
}

// note counts a remark about the current record.
func (w *worker) note(e remark.Event) {
	e.Sender, e.Arrival = viewOf(w.envelope.Key), w.envelope.Enqueued
	w.rejects.remarks.Add(&e)
}

// reject counts the current event as one that could not be processed, once for all leaves.
func (w *worker) reject(e remark.Event) {
	if !w.rejected {
		w.rejected = true
		w.rejects.count++
		w.note(e)
		w.run.stopAt(&e)
	}
}

// unreadable rejects the current event because of its payload.
func (w *worker) unreadable(reason string, payload []byte) {
	if w.run.o.Measured && !w.wants(w.envelope.Time()) {
		return
	}
	if w.isOfOtherType() {
		return
	}
	if w.run.q.format.Expects(payload) {
		payload = nil
	}
	w.reject(remark.Event{Kind: remark.Unreadable, Text: reason, Payload: payload})
}

// isOfOtherType reports whether the sender of the current record has a type whose readings the query has no use for.
func (w *worker) isOfOtherType() bool {
	readings := device.Readings(w.envelope.Readings)
	return readings != nil && slices.Contains(w.run.otherTypes(), readings.Type())
}

// findOtherTypes returns the device types that have none of the query's fields, if another type has some.
func (r *run) findOtherTypes() []string {
	if r.o.OtherTypes == nil {
		return nil
	}

	var names []string
	for _, leaf := range r.q.leavesOf(history.Devices) {
		for _, f := range leaf.PayloadFields() {
			names = append(names, f.Path[0])
		}
	}
	return r.o.OtherTypes(func(field string) bool { return hasName(names, field) })
}

// note counts a remark about a row or a group.
func (g *graph) note(e remark.Event, sender string) {
	e.Sender = sender
	g.rejects.remarks.Add(&e)
}

// reject counts a row that could not be processed.
func (g *graph) reject(e remark.Event, sender string) {
	g.rejects.count++
	g.note(e, sender)
	g.run.stopAt(&e)
}

// newEnv returns an environment for the rows or groups of a plan, which reports to the graph.
func (g *graph) newEnv(q *sql.Query) *sql.Env {
	env := g.bind(q.NewEnv())
	env.Remarks = func(e remark.Event) { g.note(e, env.Sender()) }
	return env
}
