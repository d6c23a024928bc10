package pipelines

import (
	"cmp"
	"encoding/json"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// sieve is the stage of [sql.Deduplicate]. It drops duplicates whose copies are in different partitions.
//
// # Steps
//
//  1. The source applies the time policies, but its watermark is the floor: the arrival clock minus the
//     late tolerance. So no event time has an effect on another record.
//  2. The source sends a row for every record, even for a rejected one. The row's time is the floor. Its
//     first columns are the key, the time from the policies, and a [heldReport].
//  3. The sieve takes the rows as the watermark passes them, which is in the order of their arrival.
//  4. For a first copy, the sieve makes the report and emits the row with the time from the policies.
//     That time is never before the floor, so the row is not late for the next stage.
//
// A query whose keys include the partition key needs a sieve only while a topic's keys move to new
// partitions. It must adjust the same records as the runs before and after it. Its source therefore
// still drops its own duplicates, and judges the order of the other records on the timeline of one key.
//
// Why not apply the policies after the shuffle: records of different partitions would make each other
// out of order.
type sieve struct {
	node    *node
	waiting *rowstore.Reorder
	seen    *rowstore.Seen
}

// heldReport has what the source would have counted and written about a record.
type heldReport struct {
	Verdict              windows.Verdict
	Event, Arrival, Time windows.Tick
	Sender, Gateway      []byte
	Reason, Detail       string          // of a rejected record
	Letter               json.RawMessage `json:",omitempty"`
}

// defersDedup reports whether the pipeline sends its records to a sieve.
func (p *pipeline) defersDedup() bool { return p.query.Dedup != nil && p.query.Dedup.Deferred }

// followsFloor reports whether the pipeline cannot tell any duplicate, and so must ignore the order of
// event times.
func (p *pipeline) followsFloor() bool { return p.defersDedup() && p.query.Dedup.PartitionKey == nil }

// forward makes steps 1 and 2 of [sieve]. repeats says that the record is known to be a duplicate.
func (p *pipeline) forward(r *partition.Record, arrival windows.Tick, repeats bool) error {
	c, q, env := p.core, p.query, p.env
	if err := p.pass(r); err != nil {
		return err
	}
	report, kept := heldReport{Event: arrival, Arrival: arrival}, !repeats
	if kept && q.Timestamp != nil {
		if report.Event, kept = q.EventTime(env); !kept {
			report.Reason, report.Detail = partition.ReasonTsInvalid, env.ErrorText()
		}
	}
	if kept {
		if p.chained() && !r.Plain {
			report.Arrival = max(arrival, report.Event)
		}
		report.Time, report.Verdict = p.timeline.Admit(nil, report.Event, report.Arrival)
		c.sample(p, r, report.Event, arrival, report.Verdict)
		switch kept = report.Verdict.Processed(); {
		case kept:
			p.markOrphan(report.Time)
		case p.leavesToRepair(report.Verdict):
			count(&p.figures, r, report.Verdict)
			p.markLate(r, report.Event, report.Time)
			report.Verdict = windows.Verdict{} // the sieve has nothing to report
		case report.Verdict.Ruling == windows.Aside:
			report.Reason = asideReasons[report.Verdict.Reason]
		}
	}
	env.Timestamp = report.Time
	q.Fits(env)
	c.groupKey, c.args = q.AppendRowKey(c.groupKey[:0], env), q.AppendValues(c.args[:0], env)
	if kept && len(env.Errors) > 0 {
		kept, report.Reason, report.Detail = false, partition.ReasonRowError, env.ErrorText()
	}
	env.Errors = env.Errors[:0]
	place := p.timeline.Watermark(nil)
	if p.chained() { // the watermark is that of the writer, and says nothing about arrivals
		if place = max(place, report.Time); !kept {
			p.dedup.key = nil // the row has no proper time, and could get ahead of the first copy
		}
	}
	if kept {
		c.args[sql.DedupTimeColumn], p.idling.sent = windows.DatetimeOf(report.Time), max(p.idling.sent, report.Time)
	} else {
		clear(c.args)
	}
	c.args[sql.DedupKeyColumn] = windows.StringOf(partition.Text(p.dedup.key))
	if len(p.dedup.key) == 0 { // a number spreads the rows without a key over the partitions
		c.args[sql.DedupKeyColumn] = windows.BigintOf(int64(c.o.Partition))
	}
	notable := report.Reason != "" || offTime(report.Verdict, report.Event, report.Arrival)
	if notable && !c.suppressed && !p.mutesLetter(r, report.Reason) {
		text, err := p.encodeReport(r, report)
		if err != nil {
			return err
		}
		c.args[sql.DedupReportColumn] = windows.StringOf(partition.Text(text))
	}
	return p.feed(r, 0, place, c.groupKey, c.args)
}

// encodeReport completes the report about a record, and returns it as JSON.
func (p *pipeline) encodeReport(r *partition.Record, report heldReport) ([]byte, error) {
	if report.Sender, report.Gateway = r.Key, r.Header(device.HeaderGateway); report.Reason != "" {
		report.Letter = partition.Refusal{
			Reason: report.Reason, Detail: report.Detail, Pipeline: p.def.Name, Source: p.core.o.Source, Partition: p.core.o.Partition,
			Offset: r.Offset, Event: r.Event, Key: r.Key, Payload: r.Value, Arrival: r.Arrival,
			EventTime: report.Event, Timestamp: report.Time, Watermark: p.timeline.Watermark(nil), Timed: report.Detail == "",
		}.Row()
	}
	return json.Marshal(report)
}

// makeReport counts and writes what the source has held back.
func (p *pipeline) makeReport(report *heldReport) {
	c, f, topic := p.core, &p.figures, p.core.o.Late
	r := &partition.Record{Headers: []partition.Header{{Key: device.HeaderGateway, Value: report.Gateway}}}
	c.envelope.Key, c.envelope.Enqueued = report.Sender, report.Arrival
	if count(f, r, report.Verdict); !report.Verdict.Processed() {
		f.Dropped++
	}
	switch report.Reason {
	case partition.ReasonTsInvalid:
		f.TsInvalid, f.TsReason, f.DeadLetters, topic = f.TsInvalid+1, report.Detail, f.DeadLetters+1, c.o.DeadLetter
		p.noteRecord(remark.Event{Kind: remark.NoTime, Text: report.Detail})
	case partition.ReasonRowError:
		f.RowErrors, f.DeadLetters, topic = f.RowErrors+1, f.DeadLetters+1, c.o.DeadLetter
		p.noteRecord(remark.Event{Kind: remark.Failed, Text: report.Detail})
	default:
		p.noteTime(&p.remarks.Tally, r, report.Verdict, report.Event, report.Arrival, report.Time)
	}
	if c.envelope = (sql.Envelope{}); report.Letter != nil && !c.suppressed {
		before := c.effects.Bytes()
		partition.WriteLetter(c.effects, topic, report.Sender, report.Letter)
		c.keepOutput(&p.tally, before)
	}
}

// Add implements stage.Stage.
func (s *sieve) Add(_ int, row *stage.Row) error {
	row.Key = nil // the first column has it
	s.waiting.Add(0, row)
	return s.waiting.Err()
}

// Advance implements stage.Stage.
func (s *sieve) Advance(watermark windows.Tick) error {
	for {
		_, row := s.waiting.Next(watermark)
		if row == nil {
			s.seen.Expire(watermark)
			return cmp.Or(s.waiting.Err(), s.seen.Err())
		}
		if err := s.take(row); err != nil {
			return err
		}
	}
}

// take makes step 4.
func (s *sieve) take(row *stage.Row) error {
	n, p := s.node, s.node.pipeline
	n.key = append(n.key[:0], row.Values[sql.DedupKeyColumn].Str()...)
	if len(n.key) > 0 && s.seen.Repeats(n.key, row.Time) {
		p.figures.Duplicates++
		return p.work()
	}
	if err := s.seen.Err(); err != nil {
		return err
	}
	if text := row.Values[sql.DedupReportColumn].Str(); text != "" {
		var report heldReport
		if json.Unmarshal([]byte(text), &report) != nil {
			n.Fail(row, errkind.Other, "cannot decode a row that another partition has sent")
			return p.work()
		}
		p.makeReport(&report)
	}
	t := row.Values[sql.DedupTimeColumn]
	if t.Kind() != windows.Datetime {
		return p.work()
	}
	row.Time = max(row.Time, t.Datetime())
	return n.Row(row)
}

// Due implements stage.Stage.
func (s *sieve) Due(watermark windows.Tick) bool {
	return s.waiting.Oldest() < watermark || s.seen.Lapsed(watermark)
}

// Save implements stage.Stage.
func (s *sieve) Save(b windows.Batch) error { return cmp.Or(s.waiting.Save(b), s.seen.Save(b)) }

// Load implements stage.Stage.
func (s *sieve) Load(state windows.State) error {
	return cmp.Or(s.waiting.Load(state), s.seen.Load(state))
}

// Release implements stage.Stage.
func (s *sieve) Release() {
	s.waiting.Release()
	s.seen.Release()
}

// Size implements stage.Stage.
func (s *sieve) Size() stage.Size {
	a, b := s.waiting.Size(), s.seen.Size()
	return stage.Size{Entries: a.Entries + b.Entries, Keys: b.Entries, Memory: a.Memory + b.Memory, Spilled: a.Spilled + b.Spilled}
}
