package amend

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

// Backdating is a patch of tags with the time from which it holds.
type Backdating struct {
	Tags  json.RawMessage  `json:"tags"`
	Since pastsql.TimeText `json:"since"`
	// Until, unless it is empty, ends the patch. The present tags then stay.
	Until pastsql.TimeText `json:"until,omitempty"`
}

// Backdate changes the past tags of a device or module. The change needs only its IDs, its condition and its audit.
func (s *Service) Backdate(ctx context.Context, c device.TwinChange, q *Backdating) (*Periods, error) {
	if err := c.Ref().Valid(); err != nil {
		return nil, err
	}

	change, err := q.describe(&c, s.Now())
	if err != nil {
		return nil, err
	}

	defer s.working.add(change.ID)()
	if err := s.begin(ctx, change); err != nil {
		return nil, err
	}

	doc, err := s.Fleet.PatchTwin(ctx, c)
	if isRefusal(err) {
		_ = s.Store.End(ctx, change) // otherwise, the leader starts a repair that changes nothing
	}
	if err != nil {
		return nil, err
	}

	s.made.WithLabelValues(actionBackdate).Inc()
	s.announceNow(ctx, change)

	out := periodsOf(&doc.Twin)
	out.Notes = s.Advice(change)
	return out, nil
}

// isRefusal reports whether a patch has certainly had no effect.
func isRefusal(err error) bool {
	kinds := []error{device.ErrArgument, device.ErrNotFound, device.ErrModuleNotFound, device.ErrPrecondition, device.ErrTooLarge}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// describe completes the change of the twin, and returns what has to follow it.
func (q *Backdating) describe(c *device.TwinChange, now time.Time) (none corrections.Change, _ error) {
	var tags map[string]json.RawMessage
	if json.Unmarshal(q.Tags, &tags) != nil || len(tags) == 0 || q.Since == "" {
		return none, fmt.Errorf("%w: give tags, an object with at least one tag, and the time since", device.ErrArgument)
	}

	since, err := pastsql.ParseTime("since", string(q.Since), now)
	if err != nil {
		return none, err
	}
	c.Since, c.Body = timeOf(since), fmt.Appendf(nil, `{"tags":%s}`, q.Tags)

	// A reading that has arrived by now can be dated a little ahead.
	period := history.Period{From: since, To: now.UnixMilli() + sql.MaxClockLead.Millis()}
	if q.Until != "" {
		period.To, err = pastsql.ParseTime("until", string(q.Until), now)
		c.Until = timeOf(period.To)
	}

	change := corrections.Change{ID: manifest.RandomID(), Device: c.DeviceID, Time: now.UnixMilli(), Tags: slices.Sorted(maps.Keys(tags)), Period: period}
	return change, err
}

// Periods has the periods of each tag of a device or module.
type Periods struct {
	// Periods are in the order of their tags, and then of their times.
	Periods []Period `json:"periods"`
	// Earlier has the deleted devices with the same ID, newest first.
	Earlier []EarlierDevice `json:"earlier,omitempty"`
	Notes   []string        `json:"notes,omitempty"`
}

// EarlierDevice has the periods for the readings that the hub has stored before the ID went to the next device.
type EarlierDevice struct {
	Replaced time.Time `json:"replaced"`
	Periods  []Period  `json:"periods"`
}

// Period is a time in which a tag has had one value. The first period has no beginning, and the last has no end.
type Period struct {
	Tag   string    `json:"tag"`
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Value is null if the twin had no such tag. It is missing if the limit of the periods has pushed it out.
	Value     json.RawMessage `json:"value,omitempty"`
	Backdated bool            `json:"backdated,omitempty"`
}

// Periods returns the periods of a device or module, or of the last deleted one with that ID.
func (s *Service) Periods(ctx context.Context, ref device.Ref) (*Periods, error) {
	if err := ref.Valid(); err != nil {
		return nil, err
	}

	doc, missing := s.Fleet.Twin(ctx, ref)
	if !errors.Is(missing, device.ErrNotFound) && !errors.Is(missing, device.ErrModuleNotFound) {
		return periodsOf(&doc.Twin), missing
	}

	remains, err := s.Fleet.Remains(ctx, ref)
	if remains == nil {
		return nil, cmp.Or(err, missing)
	}

	err = doc.Twin.UnmarshalBinary(remains)
	return periodsOf(&doc.Twin), err
}

func periodsOf(twin *device.Twin) *Periods {
	tags := twin.PastTags(math.MaxInt64)
	out := &Periods{Periods: listPeriods(tags)}

	for tags.From > 0 {
		replaced := tags.From
		tags = twin.PastTags(replaced - 1)
		out.Earlier = append(out.Earlier, EarlierDevice{timeOf(replaced), listPeriods(tags)})
	}
	return out
}

func listPeriods(tags device.PastTags) []Period {
	all := []Period{}

	for _, name := range tags.Names() {
		for i, p := range tags.Periods([]string{name}) {
			next := Period{Tag: name, Backdated: slices.Contains(p.Backdated, name)}
			if value, _ := p.Tags.Members().Member(name, false); !p.Unknown {
				next.Value = value.AppendJSON(nil)
			}

			if i > 0 {
				last := &all[len(all)-1]
				if string(last.Value) == string(next.Value) {
					last.Backdated = last.Backdated || next.Backdated
					continue
				}
				next.Since, last.Until = timeOf(p.From), timeOf(p.From)
			}
			all = append(all, next)
		}
	}
	return all
}
