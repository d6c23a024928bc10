package amend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

const maxExamples = 5

// Correct voids or corrects readings of a device.
func (s *Service) Correct(ctx context.Context, deviceID string, q *Request, by device.Audit) (*Result, error) {
	if err := cmp.Or(device.Ref{Device: deviceID, Module: moduleOf(q.Module)}.Valid(), s.Ready()); err != nil {
		return nil, err
	}

	c, err := q.chooser(s.Now())
	if err != nil {
		return nil, err
	}

	if err := s.choose(ctx, deviceID, c); err != nil {
		return nil, err
	}

	out, err := s.compare(ctx, deviceID, &c.Correction)
	if err != nil {
		return nil, err
	}

	c.Readings, c.Time, c.By = out.Readings, s.Now().UnixMilli(), by.Actor
	change := corrections.Change{ID: manifest.RandomID(), Device: deviceID, Time: c.Time, Correction: &c.Correction}
	out.Correction, out.Notes, out.DryRun = listed(deviceID, &c.Correction), s.Advice(change), q.DryRun
	if q.DryRun {
		return out, nil
	}

	c.ID, out.Correction.ID = change.ID, change.ID
	if err := s.Store.Add(ctx, change, auditOf(out.Correction.Action, out.Correction, by)); err != nil {
		return nil, err
	}

	s.made.WithLabelValues(out.Correction.Action).Inc()
	s.announceNow(ctx, change)
	return out, nil
}

// Undo takes a correction back.
func (s *Service) Undo(ctx context.Context, id string, by device.Audit) (*Result, error) {
	set, err := s.Store.Load(ctx)
	if err != nil {
		return nil, err
	}

	deviceID, c, err := set.Find(id)
	if err != nil {
		return nil, err
	}

	change := corrections.Change{ID: manifest.RandomID(), Device: deviceID, Time: s.Now().UnixMilli(), Correction: c}
	out := &Result{Correction: listed(deviceID, c), Readings: c.Readings, Notes: s.Advice(change)}
	if err := s.Store.Undo(ctx, change, auditOf(actionUndo, out.Correction, by)); err != nil {
		return nil, err
	}

	s.made.WithLabelValues(actionUndo).Inc()
	s.announceNow(ctx, change)
	return out, nil
}

// auditOf leaves out the values, because the audit trail outlasts an erasure.
func auditOf(action string, c *Listed, by device.Audit) device.SettingChange {
	object := fmt.Sprintf("history/corrections/%s (%s, %s to %s)", c.ID, c.DeviceID, timeText(c.From.UnixMilli()), timeText(c.To.UnixMilli()))
	if c.Reason != "" {
		object += fmt.Sprintf(": %q", c.Reason)
	}
	return device.SettingChange{Action: action, Object: object, Audit: by}
}

// choose shows a chooser the rows that it needs.
func (s *Service) choose(ctx context.Context, deviceID string, c *corrections.Chooser) error {
	found, err := s.find(ctx, deviceID, c)
	if err != nil {
		return err
	}
	if found.arrived.IsZero() {
		return s.errNoReadings(ctx, deviceID, c.Times)
	}

	if !c.IsVoid() {
		if err := found.narrow(c); err != nil {
			return err
		}
	}
	if err := s.checkFields(ctx, c, found); err != nil {
		return err
	}

	// A run must know of each row between the chosen rows, so this scan skips no file.
	return s.eachRow(ctx, deviceID, arrivedIn(found.arrived), c.Add)
}

// findings describes the readings in the times of a request.
type findings struct {
	arrived history.Period
	sample  history.Row // the last row with such a reading

	hasField          []bool  // for each field of the request
	times, fieldTimes []int64 // the first few times of all readings, and of those with a field of the request
}

func (s *Service) find(ctx context.Context, deviceID string, c *corrections.Chooser) (*findings, error) {
	f := &findings{hasField: make([]bool, len(c.Fields))}

	err := s.eachRow(ctx, deviceID, past.MeasuredFilter(c.Times.Millis()), func(row *history.Row) error {
		if !c.IsOfSender(row) {
			return nil
		}

		read := *row
		read.Readings = corrections.Uncorrected(row)
		isFound := len(read.Readings) == 0 && c.IsVoid() && c.Times.HasMillis(measured.Message(row))

		for r := range measured.Readings(&read) {
			if c.Times.HasMillis(r.Time) && (r.Error == nil || c.IsVoid()) {
				isFound = true
				f.add(r, c.Fields)
			}
		}

		if isFound {
			f.arrived.Extend(windows.WholeMillisecond(row.Time))
			f.sample = history.Row{Key: []byte(deviceID), Module: append(f.sample.Module[:0], row.Module...), Readings: append(f.sample.Readings[:0], row.Readings...)}
		}
		return nil
	})
	return f, err
}

func (f *findings) add(r device.Reading, fields []corrections.Field) {
	note := func(times *[]int64) {
		if len(*times) < maxExamples && !slices.Contains(*times, r.Time) {
			*times = append(*times, r.Time)
		}
	}
	note(&f.times)

	for i, field := range fields {
		if r.Error == nil && corrections.HasField(r, field.Name) {
			f.hasField[i] = true
			note(&f.fieldTimes)
		}
	}
}

// narrow limits a correction to one time. A time such as 10:15 stands for the only reading of that minute.
func (f *findings) narrow(c *corrections.Chooser) error {
	times := f.fieldTimes
	c.Adds = len(times) == 0
	if c.Adds {
		times = f.times
	}

	if first := c.Times.FromMillis(); slices.Contains(times, first) {
		times = []int64{first}
	}
	if len(times) == 1 {
		c.Times = windows.WholeMillisecond(times[0])
		return nil
	}

	var texts []string
	for _, ms := range times {
		texts = append(texts, timeText(ms))
	}
	return fmt.Errorf("%w: several readings have that time, so nothing was changed; give an exact time, such as %s", device.ErrArgument, strings.Join(texts, " or "))
}

// checkFields refuses a mistyped name, and gives each value the form of its field in the device's type.
func (s *Service) checkFields(ctx context.Context, c *corrections.Chooser, found *findings) error {
	for i := range c.Fields {
		f := &c.Fields[i]

		var declared bool
		if types := s.Types(); types != nil && f.Value != nil {
			name, value, err := types.Fit(ctx, &found.sample, f.Name, f.Value)
			if err != nil {
				return err
			}
			if declared = name != ""; declared {
				f.Name, f.Value = name, value
			}
		}

		if !declared && !found.hasField[i] {
			return fmt.Errorf("%w: no reading of that time has the field %.64q, so nothing was changed; 'gemello history %s --by measured' shows the readings",
				device.ErrArgument, f.Name, found.sample.Key)
		}
	}
	return nil
}

func (s *Service) errNoReadings(ctx context.Context, deviceID string, times windows.Span) error {
	from, to := times.Millis()
	cause := fmt.Sprintf("%s has no reading that was measured from %s until before %s", deviceID, timeText(from), timeText(to))

	if _, err := s.Fleet.Twin(ctx, device.Ref{Device: deviceID}); errors.Is(err, device.ErrNotFound) {
		return fmt.Errorf("nothing was changed: %s, and no device has that ID; check the spelling%.0w", cause, device.ErrNoObject)
	}
	return fmt.Errorf("nothing was changed: %s; 'gemello history %s --by measured' shows its readings%.0w", cause, deviceID, device.ErrNoObject)
}

// compare counts the readings that a new correction changes.
func (s *Service) compare(ctx context.Context, deviceID string, c *corrections.Correction) (*Result, error) {
	set, err := s.Store.Load(ctx)
	if err != nil {
		return nil, err
	}

	before, err := set.Of(deviceID)
	if err != nil {
		return nil, err
	}
	after := append(slices.Clip(before), *c)

	out := &Result{}
	err = s.eachRow(ctx, deviceID, arrivedIn(c.Arrived), func(row *history.Row) error {
		if !c.Has(row) {
			return nil
		}

		for _, d := range corrections.Differences(row, before, after) {
			out.Readings++
			if len(out.Examples) < maxExamples {
				out.Examples = append(out.Examples, Example{Time: timeOf(d.Time), Before: slices.Clone(d.Before), After: slices.Clone(d.After)})
			}
		}
		return nil
	})

	if err == nil && out.Readings == 0 {
		err = fmt.Errorf("nothing was changed, because the readings are already like that; 'gemello history corrections --device %s' lists the corrections%.0w",
			deviceID, rest.ErrConflict)
	}
	return out, err
}
