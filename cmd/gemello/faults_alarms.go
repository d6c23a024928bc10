package main

import "github.com/gemello/gemello/features/alarms/engine"

// The faults that gemello verify --alarms must detect.
const (
	faultAlarmState  fault = "alarm-state"  // the active alarms are not stored
	faultAlarmRepeat fault = "alarm-repeat" // events are committed before the state and the positions that belong to them
)

func (f fault) breakAlarms(o *engine.Options) {
	o.Faults.DropState, o.Faults.EventsOutsideTransaction = f == faultAlarmState, f == faultAlarmRepeat
}
