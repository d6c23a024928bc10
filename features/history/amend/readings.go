package amend

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/history"
)

const maxExamples = 5

// Correct voids or corrects readings of a device.
func (s *Service) Correct(ctx context.Context, deviceID string, q *Request, by device.Audit) (*Result, error) {
	if err := (device.Ref{Device: deviceID, Module: moduleOf(q.Module)}).Valid(); err != nil {
		return nil, err
	}

	c, err := q.chooser(s.Now())
	if err != nil {
		return nil, err
	}

	if err := s.finishEarlier(ctx, corrections.Change{Device: deviceID}); err != nil {
		return nil, err
	}
	if err := s.choose(ctx, deviceID, c); err != nil {
		return nil, err
	}

	out, err := s.compare(ctx, deviceID, &c.Correction)
	if err != nil {
		return nil, err
	}

	if q.MaxMessages > 0 && out.Messages > q.MaxMessages {
		return nil, fmt.Errorf("nothing was changed, because %d messages match, and not at most %d; read them again%.0w", out.Messages, q.MaxMessages, rest.ErrConflict)
	}

	c.Readings, c.Time, c.By = out.Readings, s.Now().UnixMilli(), by.Actor
	change := corrections.Change{ID: manifest.RandomID(), Device: deviceID, Time: c.Time, Correction: &c.Correction}
	out.Correction, out.Notes, out.DryRun = listed(deviceID, &c.Correction), s.Advice(change), q.DryRun
	if q.DryRun {
		return out, nil
	}

	c.ID, out.Correction.ID = change.ID, change.ID
	defer s.working.add(change.ID)()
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

	defer s.working.add(change.ID)()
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
		return s.errNoReadings(ctx, deviceID, c)
	}

	if !c.IsVoid() {
		if err := found.narrow(c); err != nil {
			return err
		}

		// Only the readings of that one time count from here on.
		found, err = s.find(ctx, deviceID, c)
		if err == nil {
			err = found.checkOneReading(c)
		}
		if err != nil {
			return err
		}
	}
	if err := s.checkFields(ctx, c, found); err != nil {
		return err
	}

	// A run must know of each row between the chosen rows, so this scan skips no file.
	return s.eachRow(ctx, deviceID, arrivedIn(found.arrived), c.Add)
}

func (s *Service) errNoReadings(ctx context.Context, deviceID string, c *corrections.Chooser) error {
	from, to := c.Times.Millis()
	cause := fmt.Sprintf("%s has no reading that was measured from %s until before %s", deviceID, timeText(from), timeText(to))
	if len(c.Where) > 0 {
		cause += " and was sent with those values"
	}

	if _, err := s.Fleet.Twin(ctx, device.Ref{Device: deviceID}); errors.Is(err, device.ErrNotFound) {
		return fmt.Errorf("nothing was changed: %s, and no device has that ID; check the spelling%.0w", cause, device.ErrNoObject)
	}
	return fmt.Errorf(`nothing was changed: %s; "%s" shows its readings%.0w`, cause, showReadings(deviceID), device.ErrNoObject)
}

func showReadings(deviceID string) shellword.Command {
	return shellword.Gemello("history").Operands(deviceID).With("--by", "measured")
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

		differences := corrections.Differences(row, before, after)
		if len(differences) > 0 {
			out.Messages++
		}
		for _, d := range differences {
			out.Readings++
			if len(out.Examples) < maxExamples {
				out.Examples = append(out.Examples, Example{Time: timeOf(d.Time), Before: slices.Clone(d.Before), After: slices.Clone(d.After)})
			}
		}
		return nil
	})

	if err == nil && out.Readings == 0 {
		err = fmt.Errorf(`nothing was changed, because the readings are already like that; "%s" lists the corrections%.0w`,
			shellword.Gemello("history", "corrections", "--device", deviceID), rest.ErrConflict)
	}
	return out, err
}
