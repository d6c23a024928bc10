package alarmsim

import "time"

// Temperature is a message of a device, with its arrival time.
type Temperature struct {
	At    time.Time
	Value int
}

// Change is an event that raises or clears an alarm.
type Change struct {
	State string
	At    time.Time
}

// Changes gives this test's model to other tests. It returns the events of one device's alarm, under a rule that
// raises the alarm after the temperature has been above a limit for hold, and clears it below another limit.
func Changes(temperatures []Temperature, above, below int, hold time.Duration) (changes []Change) {
	messages := make([]message, len(temperatures))
	for i, t := range temperatures {
		messages[i].Time = t.At
		messages[i].Body.T = &t.Value
	}

	for _, c := range model(messages, above, below, hold) {
		changes = append(changes, Change{c.state, time.UnixMilli(c.at)})
	}
	return changes
}
