package reread

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

const (
	// surveyTime limits the reading of messages.
	surveyTime = 3 * time.Second

	// openTime also covers the opening of the history. It is longer than a node needs to notice that the log
	// is away, because an outage must lead to another attempt, and not to a doubt about the messages.
	openTime = 30 * time.Second

	// applyTime limits the whole survey of a type that is being applied. The client waits for that survey, and
	// would give up before openTime has passed.
	applyTime = 10 * time.Second
)

var (
	errOutOfTime = errors.New("the survey has run out of time")
	errNoPlace   = errors.New("the node has no place for another query")
)

// suspicion is the reason for a survey.
type suspicion int

const (
	routine     suspicion = iota // nothing suggests stale messages, so only those that are found count
	gotType                      // the senders had no type, so the messages that the survey does not reach count too
	readByOther                  // they had other drivers, so even a difference that a twin or the clock can explain counts
)

// search describes a survey.
type search struct {
	name    string // of the type
	devices []string
	arrived windows.Span
	why     suspicion
	// others looks at the messages that the type has read of all senders but the devices.
	others bool
}

// survey looks for stale messages, newest first. The result is also valid with an error, and then covers the
// messages that were not read.
func (s *Service) survey(ctx context.Context, types *catalog.Set, q search) (found stale, _ error) {
	if (len(q.devices) == 0 && !q.others) || q.arrived.IsEmpty() {
		return found, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, openTime, errOutOfTime)
	defer cancel()
	r := s.newReader(types)
	ids := slices.Compact(slices.Sorted(slices.Values(q.devices)))
	f := history.Filter{From: q.arrived.FromMillis(), To: q.arrived.ToMillis(), Keys: ids, Columns: history.AllColumns}
	if q.others {
		f.Keys = nil
	}
	err := s.withSnapshot(ctx, f, func(snapshot *history.Snapshot, _ past.Options) error {
		ctx, cancel := context.WithTimeoutCause(ctx, surveyTime, errOutOfTime)
		defer cancel()

		visit := func(b *history.Batch) error {
			for i := range b.Len {
				row := b.Row(i)
				if q.others && (has(ids, string(row.Key)) || device.Readings(row.Readings).Type() != q.name) {
					continue
				}

				outcome, err := r.judge(ctx, q.name, &row, snapshot.Imports.Recorded(&row), false)
				if err != nil {
					return err
				}
				found.note(r, &row, outcome, q.why == readByOther)
			}
			return nil
		}
		for _, part := range slices.Backward(snapshot.Parts) {
			if err := part.Scan(ctx, visit); err != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
		}
		return nil
	})

	mayHaveMissed := q.why != routine || !found.Arrived.IsZero()
	if err != nil && !q.others && mayHaveMissed {
		found.merge(stale{Arrived: history.PeriodOf(q.arrived), Devices: ids, Unsure: true})
	}
	if err == nil || errors.Is(err, errNoPlace) {
		return found, err
	}
	return found, cmp.Or(context.Cause(ctx), err)
}

func (s *Service) withSnapshot(ctx context.Context, f history.Filter, use func(*history.Snapshot, past.Options) error) error {
	place, err := s.Past.AdmitRepair(ctx, true)
	if err != nil {
		return errNoPlace
	}
	defer place.Release()
	snapshot, err := place.Options.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	return use(snapshot, place.Options)
}

// Applied surveys a type that has just replaced old, which may be nil, and returns the warnings.
func (s *Service) Applied(ctx context.Context, name string, old *catalog.Entry) []string {
	types := s.Catalog.Current()
	if meaningOf(types.Named(name)) == meaningOf(old) {
		return s.Stale(name)
	}
	// The type is already stored, so the queries need the result even if the client has gone.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	ids, err := s.membersOf(ctx, types, name)
	if err == nil {
		surveying, stop := context.WithTimeoutCause(ctx, applyTime, errOutOfTime)
		found := s.surveyAll(surveying, types, name, ids)
		stop()

		err = s.update(ctx, name, nil, func(r *record) error {
			r.Stale = found
			return nil
		})
	}
	if err != nil {
		return []string{"cannot check whether older messages were read in another way: " + err.Error() + "; run '" + shellword.Gemello("type", "reread").Operands(name).With("--dry-run").String() + "'"}
	}
	return s.Stale(name)
}

// surveyAll surveys the members of a type, and then the senders that are deleted or have another type now.
func (s *Service) surveyAll(ctx context.Context, types *catalog.Set, name string, members []string) stale {
	q := search{name: name, devices: members, arrived: windows.BetweenMillis(0, s.Past.Now().UnixMilli()), why: readByOther}
	found, _ := s.survey(ctx, types, q)

	q.others = true
	others, err := s.survey(ctx, types, q)
	found.merge(others)

	// If a reread is due, the senders that the survey has not reached may need it too.
	if err != nil && !found.Arrived.IsZero() {
		found.merge(stale{Arrived: history.PeriodOf(q.arrived), Unsure: true})
		found.Any = true
	}
	return found
}

// eachRow visits the rows of a snapshot at the pace of a repair. It skips damaged files, which queries and
// repairs report themselves.
func eachRow(ctx context.Context, snapshot *history.Snapshot, o past.Options, visit func(*history.Row) error) error {
	visitBatch := func(b *history.Batch) error {
		var row history.Row
		for i := range b.Len {
			row = b.Row(i)
			if err := visit(&row); err != nil {
				return err
			}
		}
		return o.Pace(ctx)
	}
	for _, part := range snapshot.Parts {
		err := part.Scan(ctx, visitBatch)
		if _, damaged := errors.AsType[*history.FileError](err); err != nil && !damaged {
			return err
		}
	}
	return nil
}
