package devices

import "github.com/gemello/gemello/windows"

// DevicesOptions configure a Devices core.
type DevicesOptions struct {
	Partition  int32
	State      windows.State // what the last Save left; read only
	StateTopic string        // compacted changelog of all durable device state
	TwinsTopic string        // compacted twins for analysts, without keys
	History    string        // topic of the twin history
	DeadLetter string
	Source     string // name of the input topic, for dead letters
	CacheItems int    // clean devices kept decoded; 0: 4,096
	// TwinBytes is the memory for decoded devices, clean or changed. With less than usualTwinBytes,
	// the core caches fewer devices and asks for saves earlier. 0 means usualTwinBytes.
	TwinBytes int64
	// Routing.Events gets twin changes, life cycle and connection state
	// (azure-iot-wire 9.5) besides telemetry; "" emits none.
	Routing RoutingTopics
	// HeldBelow is the offset before which a restore has held back all work; see [RestoredWork]. The core ignores
	// the records before it that would start work, which it had not applied yet when the backup was made.
	HeldBelow int64
}
