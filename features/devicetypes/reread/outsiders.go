package reread

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// An outsider is a sender whose messages a type has read, but that has been deleted or has another type now. Its
// drivers get the tags that the sender had then.
type outsider struct {
	twin    device.Twin // the present twin, or what a deleted sender has left
	created int64       // math.MaxInt64 for a deleted sender

	tags    device.PastTags // of the row that was read last
	periods []device.TagPeriod
	period  *device.TagPeriod
	sender  sender
}

// findOutsider replaces r.from by the sender as a type sees it for a row that was recorded at a time.
func (r *reader) findOutsider(ctx context.Context, name string, recorded int64, presentTwins bool) (err error) {
	t, present := r.types.Named(name), r.from

	o := r.outsiders[present.ref]
	if o == nil {
		o = &outsider{twin: device.NewTwin(), created: math.MaxInt64}
		if len(t.Compiled.TwinPaths) > 0 {
			err = r.loadOutsider(ctx, present.ref, o)
		}
		if err != nil {
			return err
		}
		r.outsiders[present.ref], r.size = o, r.size+10*senderBytes
	}

	if o.periods == nil || recorded < o.tags.From || recorded >= o.tags.Until {
		o.tags = o.twin.PastTags(recorded)
		o.periods = o.tags.Periods(nil)
	}

	period := &o.periods[device.PeriodAt(o.periods, recorded)]
	if presentTwins {
		period = &o.periods[len(o.periods)-1]
	}

	if period != o.period {
		o.period, o.sender = period, sender{ref: present.ref, t: t}
		o.setTwin(recorded)
	}

	// The latest values of an earlier device are gone.
	o.sender.generation = ""
	if recorded >= present.Since {
		o.sender.generation = present.generation
	}

	r.from = &o.sender
	return nil
}

func (r *reader) loadOutsider(ctx context.Context, ref device.Ref, o *outsider) error {
	doc, err := r.Fleet.Twin(ctx, ref)
	if !isMissing(err) {
		o.twin, o.created = doc.Twin, doc.Identity.Created().UnixMilli()
		return err
	}

	remains, err := r.Fleet.Remains(ctx, ref)
	if remains == nil {
		return err
	}
	return o.twin.UnmarshalBinary(remains)
}

// setTwin gives the sender the values of its period, and says from when they are known to be right.
func (o *outsider) setTwin(recorded int64) {
	s, compiled := &o.sender, o.sender.t.Compiled
	if len(compiled.TwinPaths) == 0 {
		return
	}

	twin := o.twin
	twin.Tags = o.period.Tags
	s.values, _ = twinpath.Values(&twin, compiled.TwinPaths)

	var known int64
	for _, path := range compiled.TwinPaths {
		isTag := len(path) > 0 && path[0] == "tags"
		hasTags := o.twin.HasTagHistory() || recorded >= o.created

		switch {
		case isTag && hasTags && !o.period.Unknown:
			known = max(known, o.tags.ExactFrom)
		case !isTag && recorded >= o.created:
			known = max(known, o.twin.ChangedAt(path).UnixMilli())
		default: // a deleted sender leaves no properties
			known = math.MaxInt64
		}
	}
	s.TwinChanged = slices.Repeat([]int64{known}, compiled.DriverCount()+1)
}

// findSenders returns the sorted IDs of the devices that have messages which a type has read, and of those with
// messages that an unknown type has read.
func (s *Service) findSenders(ctx context.Context, name string, arrived windows.Span) (named, unnamed []string, err error) {
	byType := map[string]map[string]bool{name: {}, "": {}}

	f := history.Filter{From: arrived.FromMillis(), To: arrived.ToMillis(), Columns: history.Key | history.Time | history.Readings}
	err = s.withSnapshot(ctx, f, func(snapshot *history.Snapshot, o past.Options) error {
		return eachRow(ctx, snapshot, o, func(row *history.Row) error {
			readings := device.Readings(row.Readings).Original()
			if ids := byType[readings.Type()]; ids != nil && len(readings) > 0 && !ids[string(row.Key)] {
				ids[string(row.Key)] = true
			}
			return nil
		})
	})
	return slices.Sorted(maps.Keys(byType[name])), slices.Sorted(maps.Keys(byType[""])), err
}
