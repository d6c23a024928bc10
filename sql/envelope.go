package sql

import (
	"iter"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Envelope is what is known of a record besides its payload: the built-in
// columns of a source.
type Envelope struct {
	// DeviceID and ModuleID name the sender; of a record that no device sent
	// they are empty.
	DeviceID, ModuleID string
	// GenerationID, MessageID, CorrelationID and StreamID are members of the
	// IoTHub record; empty ones are NULL.
	GenerationID, MessageID, CorrelationID, StreamID string
	// Enqueued is the arrival time of the record, EventEnqueuedUtcTime.
	Enqueued windows.Tick
	// Processed is EventProcessedUtcTime. A core that must give the same rows
	// again passes a time that is in the log, such as the arrival time.
	Processed windows.Tick
	// Partition is the partition that the record was read from.
	Partition int32
	// Key is the key of the source record; rows of a projection keep it.
	Key []byte
	// Offset is the record's place in the partition.
	Offset int64
	// Event is the number of the event, from 1, if the record holds several, and 0 otherwise.
	Event int
	// Property finds an application property of the message; nil: there are none.
	Property func(name string) (value string, ok bool)
	// Properties yields all of them; nil: there are none.
	Properties iter.Seq2[string, string]
	// SentProperty is Property without the hub's message enrichments; nil: the two are the same.
	SentProperty func(name string) (value string, ok bool)
	// System returns a system property of the message by the name of its header in the hub's
	// events topic, or "" if the message does not have the property. System may be nil.
	System func(header string) string
	// Twin has the values of the sender's twin at the Scanner's TwinPaths, in their order. It is
	// nil if all of them are NULL.
	Twin []windows.Value
	// Readings are the device.Readings of a message whose sender has a type. They replace the payload
	// for the readers of JSON. Measured is the time of the current reading, or 0 if there is none.
	Readings []byte
	Measured windows.Tick
	// WindowEnd is the time in the label of a window's row, or 0. Only pipelines use it.
	WindowEnd windows.Tick
	// State is the column $state of a window's row, or "". Period has its $start and $end, or is zero.
	// Only queries over the past use the two.
	State  string
	Period windows.Span
	// Share is the part of its record's text that an event has, if the record holds several
	// events, and 0 otherwise. The event gets that part of the work that a record may take.
	Share float64
}

// createdHeader is the system property with the time at which a message was created.
const createdHeader = "iothub-creation-time-utc"

// builtin is a column that comes from the Envelope.
type builtin uint8

const (
	noBuiltin builtin = iota
	builtinDevice
	builtinModule
	builtinEnqueued
	builtinProcessed
	builtinPartition
	builtinHub
	builtinHubDevice
	builtinHubGeneration
	builtinHubEnqueued
	builtinHubMessage
	builtinHubCorrelation
	builtinHubStream
	// builtinHubCreated is not a member of the whole IoTHub record, because the rows of existing
	// queries with SELECT * must stay the same.
	builtinHubCreated
	builtinMeasured // no member of IoTHub, and not a part of *
	// The columns of a label are not a part of * either. Only the topics of a query over the past have them.
	builtinState
	builtinStart
	builtinEnd
)

var builtinNames = map[builtin]string{
	builtinDevice:         "deviceId",
	builtinModule:         "moduleId",
	builtinEnqueued:       "EventEnqueuedUtcTime",
	builtinProcessed:      "EventProcessedUtcTime",
	builtinPartition:      "PartitionId",
	builtinHub:            "IoTHub",
	builtinHubDevice:      "ConnectionDeviceId",
	builtinHubGeneration:  "ConnectionDeviceGenerationId",
	builtinHubEnqueued:    "EnqueuedTime",
	builtinHubMessage:     "MessageId",
	builtinHubCorrelation: "CorrelationId",
	builtinHubStream:      "StreamId",
	builtinHubCreated:     "CreationTimeUtc",
	builtinMeasured:       syntax.MeasuredText,
	builtinState:          syntax.StateColumn,
	builtinStart:          syntax.StartColumn,
	builtinEnd:            syntax.EndColumn,
}

// Builtin is a column that the hub supplies beside the fields of the payload.
type Builtin struct {
	Path []string
	Type windows.Kind
}

// Builtins returns the built-in columns of the devices, or those of a topic.
func Builtins(devices bool) (list []Builtin) {
	first, last := builtinEnqueued, builtinPartition
	if devices {
		first, last = builtinDevice, builtinHubCreated
	}
	for b := first; b <= last; b++ {
		path := []string{builtinNames[b]}
		if b > builtinHub {
			path = []string{builtinNames[builtinHub], builtinNames[b]}
		}
		list = append(list, Builtin{path, b.kind()})
	}
	return list
}

// IsBuiltin reports whether a name, in any case, is that of a built-in column of the devices.
func IsBuiltin(name string) bool {
	return builtinOf(name, true) != noBuiltin || syntax.EqualNames(name, "payload") || syntax.EqualNames(name, syntax.MeasuredText) || syntax.EqualNames(name, syntax.TwinText)
}

// builtinOf finds the built-in column of a name in any case: those of every
// source, and of devices those of the session too.
func builtinOf(name string, devices bool) builtin {
	first, last := builtinEnqueued, builtinPartition
	if devices {
		first, last = builtinDevice, builtinHub
	}
	return builtinAmong(name, first, last)
}

func builtinAmong(name string, first, last builtin) builtin {
	for b := first; b <= last; b++ {
		if strings.EqualFold(builtinNames[b], name) {
			return b
		}
	}
	return noBuiltin
}

// column gives the value of a built-in column.
func (e *Envelope) column(b builtin) windows.Value {
	switch b {
	case builtinDevice, builtinHubDevice:
		return textOrNull(e.DeviceID)
	case builtinModule:
		return textOrNull(e.ModuleID)
	case builtinEnqueued, builtinHubEnqueued:
		return windows.DatetimeOf(e.Enqueued)
	case builtinProcessed:
		return windows.DatetimeOf(e.Processed)
	case builtinPartition:
		return windows.BigintOf(int64(e.Partition))
	case builtinHubGeneration:
		return textOrNull(e.GenerationID)
	case builtinHubMessage:
		return textOrNull(e.MessageID)
	case builtinHubCorrelation:
		return textOrNull(e.CorrelationID)
	case builtinHubStream:
		return textOrNull(e.StreamID)
	case builtinHubCreated:
		if e.System != nil {
			if t, ok := windows.ParseTime(e.System(createdHeader)); ok {
				return windows.DatetimeOf(t)
			}
		}
	case builtinMeasured:
		return windows.DatetimeOf(e.Time())
	case builtinState:
		return textOrNull(e.State)
	case builtinStart:
		if !e.Period.IsZero() {
			return windows.DatetimeOf(e.Period.After)
		}
	case builtinEnd:
		if !e.Period.IsZero() {
			return windows.DatetimeOf(e.Period.Until)
		}
	case builtinHub:
		o := &windows.Object{}
		for _, m := range [...]builtin{builtinHubMessage, builtinHubCorrelation, builtinHubDevice,
			builtinHubGeneration, builtinHubEnqueued, builtinHubStream} {
			o.Fields = append(o.Fields, windows.Field{Name: builtinNames[m], Value: e.column(m)})
		}
		return windows.RecordOf(o)
	}
	return windows.Value{}
}

func textOrNull(s string) windows.Value {
	if s == "" {
		return windows.Value{}
	}
	return windows.StringOf(s)
}
