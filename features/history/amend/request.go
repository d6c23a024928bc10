package amend

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/windows"
)

// The limits of a request.
const maxRequestBytes, maxFields, maxReason = 16 << 10, 64, 500

// Request voids the readings of a range, or corrects the readings of one time. The times are those of measurement.
type Request struct {
	From pastsql.TimeText `json:"from,omitempty"`
	To   pastsql.TimeText `json:"to,omitempty"`
	// Fields limits a void to some fields.
	Fields []string `json:"fields,omitempty"`

	At     pastsql.TimeText           `json:"at,omitempty"`
	Values map[string]json.RawMessage `json:"values,omitempty"`

	// Where limits the request to the readings that have these values without any correction.
	Where map[string]json.RawMessage `json:"where,omitempty"`
	// Module is nil for the device and its modules, and empty for the device alone.
	Module *string `json:"module,omitempty"`
	Reason string  `json:"reason,omitempty"`
	DryRun bool    `json:"dryRun,omitempty"`

	// ArrivedBefore leaves out later messages, and MaxMessages refuses to change more messages than that.
	// With both, a request changes only what its sender has seen. The zero values mean no limit.
	ArrivedBefore time.Time `json:"arrivedBefore,omitzero"`
	MaxMessages   int64     `json:"maxMessages,omitempty"`
}

// chooser returns the chooser for a request.
func (q *Request) chooser(now time.Time) (*corrections.Chooser, error) {
	c := &corrections.Chooser{Correction: corrections.Correction{Module: q.Module, Reason: q.Reason}, Where: q.Where, ArrivedBefore: q.ArrivedBefore}
	if err := q.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}

	for _, name := range q.Fields {
		c.Fields = append(c.Fields, corrections.Field{Name: name})
	}
	for _, name := range slices.Sorted(maps.Keys(q.Values)) {
		value, _ := json.Marshal(q.Values[name]) // a reading has no line break
		c.Fields = append(c.Fields, corrections.Field{Name: name, Value: value})
	}

	if q.At == "" {
		times, err := pastsql.ParseRange(string(q.From), string(q.To), now)
		c.Times = times.Span
		return c, err
	}

	at, err := pastsql.ParseTime("at", string(q.At), now)
	c.Times = windows.SpanOfMillis(at, at+precisionOf(string(q.At)).Milliseconds())
	return c, err
}

func (q *Request) check() error {
	voids := q.From != "" || q.To != "" || len(q.Fields) > 0
	corrects := q.At != "" || len(q.Values) > 0
	names := slices.AppendSeq(slices.Clone(q.Fields), maps.Keys(q.Values))

	switch {
	case voids == corrects:
		return errors.New("give either from and to, to void readings, or at and values, to correct a reading")
	case voids && (q.From == "" || q.To == ""):
		return errors.New("a void needs both from and to")
	case corrects && (q.At == "" || len(q.Values) == 0):
		return errors.New("a correction needs a time and at least one value")
	case len(names)+len(q.Where) > maxFields || slices.Contains(names, ""):
		return fmt.Errorf("name at most %d fields, and give each a name", maxFields)
	case len(q.Reason) > maxReason:
		return fmt.Errorf("the reason has more than %d bytes", maxReason)
	}

	for name, value := range q.Values {
		if string(value) == "null" {
			return fmt.Errorf("%.64s has no value; to remove the field, run 'gemello history void --field'", name)
		}
	}
	return nil
}

// precisionOf returns the time that the text of a time covers, such as a minute for 2026-12-03T10:15Z.
func precisionOf(text string) time.Duration {
	_, clock, hasClock := strings.Cut(strings.ToUpper(strings.Replace(text, " ", "T", 1)), "T")
	if zone := strings.IndexAny(clock, "Z+-"); zone >= 0 {
		clock = clock[:zone]
	}

	switch {
	case !hasClock || strings.Contains(clock, "."):
		return time.Millisecond
	case strings.Count(clock, ":") == 1:
		return time.Minute
	}
	return time.Second
}

func moduleOf(module *string) string {
	if module == nil {
		return ""
	}
	return *module
}
