package notice

import (
	"bytes"
	"encoding/json"

	"github.com/gemello/gemello/device/alarm"
)

// cause is what an alarm is about. The alarms of one rule are listed in the order of their causes.
type cause uint8

const (
	// silentGateway comes first, because it explains the silence of the gateway's sensors.
	silentGateway cause = iota
	ownCondition        // the rule's condition holds, or another device is silent
	missingData
	causes // their number
)

func (e *Event) cause() cause {
	switch {
	case e.NoData || e.Reason == alarm.NoData: // the events of the release 23b5785d have only the reason
		return missingData
	case e.sensors() > 0:
		return silentGateway
	}
	return ownCondition
}

// sensors returns the number of sensors behind the silent gateway that an event is about, or 0.
func (e *Event) sensors() int {
	var values struct{ Sensors int }
	if !bytes.HasPrefix(e.Values, []byte(`{"silent":`)) || json.Unmarshal(e.Values, &values) != nil {
		return 0
	}
	return values.Sensors
}

// explanation returns the condition and the description for an event. Those of its rule say what to do if the
// condition holds, and would turn a dead sensor into a flood.
func (d *Details) explanation(e *Event) (condition, description string) {
	if e.cause() == missingData {
		return "", alarm.NoDataDescription
	}
	return d.Conditions[e.Rule], e.Description
}
