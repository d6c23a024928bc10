package recompute

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// row is a row that was computed, or that a result topic has.
type row struct {
	label     rowid.Label
	key, body []byte

	written  bool
	arrival  int64 // of a written row, in Unix milliseconds
	revision int64 // its header rev
}

func writtenRow(record *history.Row, label *rowid.Label) row {
	w := row{label: *label, key: record.Key, body: record.Body, written: true, arrival: record.Time}
	if !label.Repaired {
		w.revision = int64(label.Revision)
		return w
	}

	for name, value := range history.EachProperty(record.Properties) {
		if name == revisionHeader {
			w.revision, _ = strconv.ParseInt(value, 10, 32) // the label's version decides anyway
		}
	}
	return w
}

// sort adds a row to the sorter. The key of the entry is the topic's number and the identity.
func (r *repair) sort(t *topic, w *row) error {
	r.identity = w.label.AppendIdentity(binary.BigEndian.AppendUint16(r.identity[:0], uint16(t.number)))
	r.header = r.sorted.Append(r.header[:0], &w.label, w.key)

	r.numbers = r.numbers[:0]
	if w.written {
		r.numbers = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(r.numbers, uint64(w.arrival)), uint64(w.revision))
	}
	return r.sorter.Add(w.label.End, r.identity, r.header, w.key, w.body, r.numbers)
}

// decode copies the fields that sort has written, and reuses the row's memory.
func (w *row) decode(fields [][]byte, labels *rowid.Coder) error {
	w.key, w.body = append(w.key[:0], fields[1]...), append(w.body[:0], fields[2]...)

	numbers := fields[3]
	w.written, w.arrival, w.revision = len(numbers) > 0, 0, 0
	if w.written {
		w.arrival = int64(binary.BigEndian.Uint64(numbers))
		w.revision = int64(binary.BigEndian.Uint64(numbers[8:]))
	}

	return labels.Parse(&w.label, fields[0], w.key)
}

// addComputed takes the row of an output that env shows.
func (r *repair) addComputed(q *sql.Query, env *sql.Env) error {
	r.key = q.AppendRowKey(r.key[:0], env)
	r.body = q.AppendRow(r.body[:0], env)
	if len(r.key)+len(r.body) > execution.MaxRow {
		env.Errors = append(env.Errors, sql.RowError{Expr: "SELECT", Reason: "the row is too large for a topic; select fewer or shorter columns"})
	}
	if len(env.Errors) > 0 {
		return nil
	}

	out := r.outputs[slices.Index(r.Plan.Outputs, q)]
	w := row{label: out.labeler.Label(env), key: r.key, body: r.body}
	if r.devices != nil && len(r.devices) < r.maxDevices() {
		r.devices[strings.Clone(r.deviceOf(out, &w.label))] = true
	}
	return r.sort(out.topic, &w)
}

// readWritten is step 3.
func (r *repair) readWritten() error {
	for _, t := range r.topics {
		var f history.Filter
		if !r.withdraws() { // an empty range at the first window spares the reader the older part of the log
			f.From = (r.ends.First() - r.definition.Early).Millis()
			f.To = f.From
		}
		if !slices.ContainsFunc(t.outputs, func(out *output) bool { return len(out.query.Keys) > 1 }) {
			f.Keys = r.piece.Devices // a group of only the device is the key of its records
		}

		err := r.eachWritten(t, f, r.ends, func(record *history.Row, label *rowid.Label) error {
			if !t.hasIdentity(label) {
				return nil
			}
			if r.piece.Devices != nil && !r.wants(r.deviceOf(t.outputs[label.Branch], label)) {
				return nil
			}
			if out := t.outputs[label.Branch]; label.Writer != out.common.Writer {
				r.noteOtherWriter(out, label)
				return nil
			}

			w := writtenRow(record, label)
			return r.sort(t, &w)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// wholeMillis widens a span to the milliseconds that it touches, by which the history selects windows.
func wholeMillis(t windows.Span) windows.Span {
	return windows.BetweenMillis(t.First().Millis(), t.Last().Millis())
}

// eachWritten visits the newest versions of all writers' rows with some ends, also if they are withdrawn. It also
// visits the records without a label that arrived in the filter's range.
func (r *repair) eachWritten(t *topic, f history.Filter, ends windows.Span, visit func(*history.Row, *rowid.Label) error) error {
	f.Columns = history.Properties
	rows, err := table.Open(r.ctx, r.o.Past.Reader, t.name, f, table.Options{
		Windows: wholeMillis(ends), Withdrawn: true, MaxMemory: r.o.Past.MaxMemory / 2, Pace: r.o.Past.Pace,
	})
	if err != nil {
		return err
	}
	defer rows.Close()

	return rows.Each(r.ctx, func(record *history.Row, label *rowid.Label) error {
		if label != nil && !ends.Has(label.End) {
			return nil
		}
		return visit(record, label)
	})
}
