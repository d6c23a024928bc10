package export

import (
	"context"
	"io"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Request says what to export.
type Request struct {
	Topic   string
	Format  encode.Format
	Columns []rows.Column // the declared columns of the topic
	// From and To select the records whose timestamps are in [From, To). A zero time is no bound.
	From, To time.Time
	// Newest leaves out the rows that are replaced or withdrawn, and selects the rows of windows that end
	// in (From, To].
	Newest bool
	// Doubts has the doubtful windows of the topic.
	Doubts doubts.Table
	// Warn gets the warnings about doubtful windows and the versions of rows. It may be nil.
	Warn func(warning.Coded)
	// Messages says that Topic is the device log, of which only the device messages are exported.
	Messages bool
	Device   string // with Messages: the only device to export; "" selects all
	// Accept leaves out the records for which it returns false. If it is nil, all are accepted.
	Accept func(*eventlog.Record) bool
	// Progress is called before the first record is read and then often, with the share of the
	// work that is done, from 0 to 1. An error ends the export. Progress may be nil.
	Progress func(done float64) error
}

// progressRecords is how many records are read between two calls of Request.Progress.
const progressRecords = 1024

// Write writes the file to w and returns the number of its rows. After an error, what was written
// is not a complete export.
func Write(ctx context.Context, log *eventlog.Log, r Request, w io.Writer) (count int64, err error) {
	spans, err := spansOf(ctx, log, &r)
	if err != nil {
		return 0, err
	}
	e := &exporter{log: log, Request: r, ends: doubts.EndsBetween(r.From, r.To)}
	whole := spans
	if r.Newest && !r.Messages {
		if err := e.hideReplaced(ctx, whole); err != nil {
			return 0, err
		}
	}
	e.share = 1
	var columns []rows.Column
	if r.Format.HasColumns() {
		survey := encode.NewSurvey(r.Format, r.Columns)
		e.share = 0.5
		spans, err = e.pass(ctx, spans, func(row []rows.Member) error {
			survey.Add(row)
			return nil
		})
		if err != nil {
			return 0, err
		}
		columns, e.done = survey.Columns(), e.share
	}
	encoder := r.Format.NewEncoder(w, columns)
	_, err = e.pass(ctx, spans, func(row []rows.Member) error {
		count++
		return encoder.Write(row)
	})
	switch {
	case err != nil || r.Newest: // hideReplaced has warned
	case count > 0:
		err = e.warnOfReplaced(ctx, whole)
	default: // the range may be empty because its rows are missing
		e.warnOfRows(&newest.Index{})
	}
	if err != nil {
		return 0, err
	}
	e.warn(e.Doubts.RemarksOn(e.ends)...)
	return count, encoder.Close()
}

// span is the range of offsets [from, to) of a partition.
type span struct{ from, to int64 }

// spansOf returns the offsets to read, by partition. Request.To cannot bound them, because
// timestamps need not rise with the offsets.
func spansOf(ctx context.Context, log *eventlog.Log, r *Request) (map[int32]span, error) {
	ranges, err := log.Offsets(ctx, r.Topic)
	if err != nil {
		return nil, err
	}
	var since map[int32]int64
	first := r.From
	if r.Newest {
		first = first.Add(-newest.Lead)
	}
	if first.UnixMilli() > 0 {
		if since, err = log.OffsetsSince(ctx, r.Topic, first); err != nil {
			return nil, err
		}
	}
	spans := map[int32]span{}
	for partition, have := range ranges {
		if r.Device != "" && partition != eventlog.Partition([]byte(r.Device), int32(len(ranges))) {
			continue
		}
		if from := max(have.Start, since[partition]); from < have.Stable {
			spans[partition] = span{from, have.Stable}
		}
	}
	return spans, nil
}

type exporter struct {
	Request
	log         *eventlog.Log
	splitter    encode.Splitter
	done, share float64 // of the work: before the current pass, and in it

	record newest.Record  // the current record
	all    newest.Summary // of the records of the first pass
	hidden newest.Index
	// ends has the range, for the sake of missing rows, and the windows of the selected rows.
	ends windows.Span
}

// pass visits the selected rows of the spans. It returns the smallest spans that hold these rows.
func (e *exporter) pass(ctx context.Context, spans map[int32]span, visit func([]rows.Member) error) (map[int32]span, error) {
	return e.read(ctx, spans, func(s *source) error {
		if e.record.Outside || e.hidden.Hides(e.record.Place) {
			return nil
		}
		row, ok := e.rowOf(s.head)
		if !ok {
			return nil
		}
		s.use()
		return visit(row)
	})
}

// read visits all records of the spans. It returns the smallest spans that hold the used records.
func (e *exporter) read(ctx context.Context, spans map[int32]span, visit func(*source) error) (map[int32]span, error) {
	if err := e.report(0); err != nil {
		return nil, err
	}
	m, isFirst := newMerge(e.log, e.Topic, spans), e.all.Records() == 0
	defer m.close()
	for n := 1; ; n++ {
		source, err := m.next(ctx)
		if source == nil {
			return m.used(), err
		}
		if n%progressRecords == 0 {
			if err := e.report(m.progress()); err != nil {
				return nil, err
			}
		}
		e.record.Outside = !e.selects(source.partition, source.head)
		if isFirst {
			e.all.Add(&e.record)
		}
		if err := visit(source); err != nil {
			return nil, err
		}
	}
}

// rowOf returns the row of a record, or false if the export has no row for the record.
func (e *exporter) rowOf(r *eventlog.Record) (row []rows.Member, ok bool) {
	if e.Device != "" && string(r.Key) != e.Device {
		return nil, false
	}
	headers := r.Headers
	if e.Messages {
		if headers, ok = messageHeaders(r); !ok {
			return nil, false
		}
	}
	return e.splitter.Split(r.Value, rows.SenderOf(headers))
}

func (e *exporter) report(ofPass float64) error {
	if e.Progress == nil {
		return nil
	}
	return e.Progress(e.done + e.share*ofPass)
}
