package cases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device/alarm"
)

// eventColumns are the columns of an event that a rule can fill in a test, in the order in which they are shown.
var eventColumns = []string{"time", "state", "key", "values", "rule", "deviceId", "severity", "since", "reason", "flapping", "muted", "notify", "description"}

// usualColumns is how many of eventColumns the events have if the expected rows name no column.
const usualColumns = 4

// eventRows returns events as rows with the columns that the expected rows name. An event has too many
// columns to write them all in each test.
func eventRows(events []alarm.Event, e *Expectation) ([]trial.Row, error) {
	named := map[string]json.RawMessage{}
	want, _ := e.rows() // the comparison reports rows that cannot be read
	for _, row := range want {
		_ = json.Unmarshal(row, &named) // adds the row's columns
	}
	columns := slices.DeleteFunc(slices.Clone(eventColumns), func(name string) bool { _, ok := named[name]; return !ok })
	if len(columns) == 0 {
		columns = eventColumns[:usualColumns]
	}
	rows := make([]trial.Row, len(events))
	for i := range events {
		var members map[string]json.RawMessage
		text, err := json.Marshal(&events[i])
		if err == nil {
			err = json.Unmarshal(text, &members)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot write an event of the rule: %w", err)
		}
		row := []byte{'{'}
		for _, name := range columns {
			if value, ok := members[name]; ok {
				row = fmt.Appendf(row, "%q:%s,", name, value)
			}
		}
		rows[i].Value = append(bytes.TrimSuffix(row, []byte(",")), '}')
	}
	return rows, nil
}
