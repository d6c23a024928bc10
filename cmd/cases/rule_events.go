package cases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/windows"
)

// eventColumns are the columns of an event that a rule can fill in a test, in the order in which they are shown.
var eventColumns = []string{"time", "state", "key", "values", "rule", "deviceId", "severity", "since", "reason", "flapping", "muted", "notify", "description"}

// usualColumns is how many of eventColumns the events have if the expected rows name no column.
const usualColumns = 4

// eventRecords returns the events of a rule as the topic of alarm events would have them.
func eventRecords(result replay.Result) (records []trial.Record, _ error) {
	if result.Truncated {
		return nil, fmt.Errorf("the rule gives more than %d events; use fewer test records", trial.DefaultMaxRows)
	}
	for _, e := range result.Events {
		text, err := json.Marshal(&e)
		if err != nil {
			return nil, fmt.Errorf("cannot write an event of the rule: %w", err)
		}
		records = append(records, trial.Record{Arrival: windows.TickOf(e.Time), Payload: text})
	}
	return records, nil
}

// columns returns the columns that the expected rows name, each with its last value.
func (e *Expectation) columns() (named map[string]json.RawMessage) {
	want, _ := e.rows() // the comparison reports rows that cannot be read
	for _, row := range want {
		_ = json.Unmarshal(row, &named) // adds the row's columns
	}
	return named
}

// eventRows returns events as rows with the columns that the expected rows name. An event has too many
// columns to write them all in each test.
func eventRows(events []trial.Record, e *Expectation) []trial.Row {
	named := e.columns()
	columns := slices.DeleteFunc(slices.Clone(eventColumns), func(name string) bool { _, ok := named[name]; return !ok })
	if len(columns) == 0 {
		columns = eventColumns[:usualColumns]
	}
	rows := make([]trial.Row, len(events))
	for i := range events {
		var members map[string]json.RawMessage
		_ = json.Unmarshal(events[i].Payload, &members) // eventRecords has written an object
		row := []byte{'{'}
		for _, name := range columns {
			if value, ok := members[name]; ok {
				row = fmt.Appendf(row, "%q:%s,", name, value)
			}
		}
		rows[i].Value = append(bytes.TrimSuffix(row, []byte(",")), '}')
	}
	return rows
}
