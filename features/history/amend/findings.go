package amend

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// findings describes the readings that a request may mean.
type findings struct {
	arrived history.Period
	sample  history.Row // the last row with such a reading
	rows    int

	fields            []foundField // for each field of the request
	times, fieldTimes []int64      // the first few times of all readings, and of those with a field of the request
}

type foundField struct {
	isPresent bool
	value     json.RawMessage // in the last reading that has the field
	row       int             // of that reading
	// isAmbiguous says that the field is in readings that are no repeats: their values differ, or they share a message.
	isAmbiguous bool
}

func (s *Service) find(ctx context.Context, deviceID string, c *corrections.Chooser) (*findings, error) {
	f := &findings{fields: make([]foundField, len(c.Fields))}

	err := s.eachRow(ctx, deviceID, past.MeasuredFilter(c.Times.Millis()), func(row *history.Row) error {
		if !c.Considers(row) {
			return nil
		}
		f.rows++

		read := *row
		read.Readings = corrections.Uncorrected(row)
		isFound := len(read.Readings) == 0 && c.IsVoid() && c.Times.HasMillis(measured.Message(row))

		for r := range measured.Readings(&read) {
			isWanted := c.Matches(r) && (r.Error == nil || c.IsVoid())
			if isWanted && c.Times.HasMillis(r.Time) {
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
		if r.Error != nil || !corrections.HasField(r, field.Name) {
			continue
		}
		note(&f.fieldTimes)

		last, value := f.fields[i], corrections.FieldValue(r, field.Name)
		isOther := last.isPresent && (last.row == f.rows || !bytes.Equal(last.value, value))
		f.fields[i] = foundField{isPresent: true, value: value, row: f.rows, isAmbiguous: last.isAmbiguous || isOther}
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

// checkOneReading refuses to give one value to different readings of one time, unless the request names them.
func (f *findings) checkOneReading(c *corrections.Chooser) error {
	for i, found := range f.fields {
		if found.isAmbiguous && len(c.Where) == 0 {
			return fmt.Errorf("%w: several readings of that time have the field %.64q, so nothing was changed; choose one by a value that it was sent with, as in %s",
				device.ErrArgument, c.Fields[i].Name, shellword.Command{"--where", fmt.Sprintf("%.64s=%.64s", c.Fields[i].Name, found.value)})
		}

		// If each message has one of the fields, adding the others would count them twice.
		c.Fields[i].OnlyReplaces = found.isPresent && len(c.Fields) > 1
	}
	return nil
}

// checkFields refuses a mistyped name or value, and gives each value the form of its field in the device's type.
func (s *Service) checkFields(ctx context.Context, c *corrections.Chooser, found *findings) error {
	for i := range c.Fields {
		f := &c.Fields[i]

		if types := s.Types(); types != nil {
			name, value, err := types.Fit(ctx, &found.sample, f.Name, f.Value)
			if err != nil {
				return err
			}
			if name != "" && f.Value != nil {
				f.Name, f.Value = name, value
				continue
			}
		}

		switch was := found.fields[i]; {
		case !was.isPresent:
			return fmt.Errorf(`%w: no reading of that time has the field %.64q, so nothing was changed; "%s" shows the readings`,
				device.ErrArgument, f.Name, showReadings(string(found.sample.Key)))
		case f.Value != nil && isNumber(was.value) && !isNumber(f.Value):
			return fmt.Errorf("%w: the field %.64q has a number, but %.64s is none; write a number such as 0.5, without a unit", device.ErrArgument, f.Name, f.Value)
		}
	}
	return nil
}

func isNumber(value json.RawMessage) bool {
	return len(value) > 0 && strings.ContainsRune("-0123456789", rune(value[0]))
}
