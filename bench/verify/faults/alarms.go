package faults

import "github.com/gemello/gemello/features/alarms/engine"

// The faults that gemello verify --alarms must detect.
const (
	AlarmState  Fault = "alarm-state"  // the active alarms are not stored
	AlarmRepeat Fault = "alarm-repeat" // events are committed before the state and the positions that belong to them
)

func (f Fault) breakAlarms(o *engine.Options) {
	o.Faults.DropState, o.Faults.EventsOutsideTransaction = f == AlarmState, f == AlarmRepeat
}
