package sql

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// sourceRecord returns what GetRecordPropertyValue(source, name) means, where the name of the
// source stands for its record; nil for all other calls.
func (c *compiler) sourceRecord(x *syntax.Call) syntax.Expr {
	if !strings.EqualFold(x.Name, "GetRecordPropertyValue") || len(x.Args) != 2 {
		return nil
	}
	r, ok := x.Args[0].(*syntax.ColumnRef)
	if !ok || r.Own || len(r.Path) != 1 || !c.isSource(r.Path[0]) {
		return nil
	}
	if name, ok := syntax.InPlan(x.Args[1]).(*syntax.Literal); ok && name.Value.Kind() == windows.String && name.Value.Str() != "" {
		return &syntax.ColumnRef{Pos: x.Pos, Path: []string{name.Value.Str()}, Own: true}
	}
	return &syntax.Call{Pos: x.Pos, Name: x.Name, Args: []syntax.Expr{&syntax.ColumnRef{Pos: r.Pos, Own: true}, x.Args[1]}}
}

// metadata compiles GetMetadataPropertyValue(source, 'name'): what is known of a record besides
// its payload.
func (c *compiler) metadata(x *syntax.Call) (code, error) {
	const allowed = "'EventId', 'IoTHub.…', 'EventHub.…', a built-in column, or '[User].[…]' for an application property"
	if err := syntax.CheckArgs(x, "GetMetadataPropertyValue", 2, 2); err != nil {
		return code{}, err
	}
	lit, ok := syntax.InPlan(x.Args[1]).(*syntax.Literal)
	if !ok || lit.Value.Kind() != windows.String {
		return code{}, syntax.ErrorAt(x.Args[1].Position(), allowed, "the property name of GetMetadataPropertyValue is not a string literal")
	}
	if c.windowed {
		return code{}, syntax.ErrorOf(errkind.Grouping, x.Pos, "",
			"GetMetadataPropertyValue is neither in GROUP BY nor inside an aggregate; add the same call to GROUP BY")
	}
	if c.q.Input != nil {
		return code{}, syntax.ErrorAt(x.Pos, "", "the result rows of a window have no metadata; call GetMetadataPropertyValue in the step that reads the source")
	}
	c.q.needs = needsAll
	name := strings.NewReplacer("[", "", "]", "").Replace(lit.Value.Str())
	c.q.metadata = append(c.q.metadata, name)
	first, rest, dotted := strings.Cut(name, ".")
	c.q.readsProperties = c.q.readsProperties || syntax.EqualNames(first, "User")
	switch {
	case syntax.EqualNames(name, "EventId"):
		return varying(func(e *Env) windows.Value {
			return windows.StringOf(decimal(int(e.envelope.Partition)) + "-" + decimal(int(e.envelope.Offset)))
		}), nil
	case syntax.EqualNames(first, "User") && rest != "":
		return varying(func(e *Env) windows.Value {
			if property := e.envelope.Property; property != nil {
				if v, ok := property(rest); ok {
					return windows.StringOf(v)
				}
			}
			return windows.Value{}
		}), nil
	}
	b := noBuiltin
	switch {
	case syntax.EqualNames(name, "User"):
		return varying(userProperties), nil
	case syntax.EqualNames(name, "EventHub"):
		return varying(eventHubRecord), nil
	case syntax.EqualNames(first, "EventHub"):
		if i := slices.IndexFunc(eventHubMetadata, func(m metadatum) bool { return syntax.EqualNames(m.name, rest) }); i >= 0 {
			return varying(func(e *Env) windows.Value { return eventHubMetadata[i].value(e.envelope) }), nil
		}
		if ofHub, routed := strings.CutPrefix(strings.ToLower(rest), "iot"); routed { // as on an endpoint of a hub's route
			if i := slices.IndexFunc(hubMetadata, func(m hubMetadatum) bool { return syntax.EqualNames(m.name, ofHub) }); i >= 0 {
				return varying(hubMetadata[i].value), nil
			}
			if ofHub == "enqueuetime" {
				b = builtinEnqueued
			}
		}
	case syntax.EqualNames(name, "BlobName"), syntax.EqualNames(name, "BlobLastModifiedUtcTime"):
		c.warn(lit.Pos, "the metadata property "+name+" is always NULL, because a pipeline does not read blobs")
		return varying(func(*Env) windows.Value { return windows.Value{} }), nil
	case syntax.EqualNames(name, "IoTHub.EnqueueTime"):
		b = builtinHubEnqueued
	case syntax.EqualNames(first, "IoTHub") && dotted:
		if i := slices.IndexFunc(hubMetadata, func(m hubMetadatum) bool { return syntax.EqualNames(m.name, rest) }); i >= 0 {
			return varying(hubMetadata[i].value), nil
		}
		b = builtinAmong(rest, builtinHubDevice, builtinHubCreated)
	case !dotted:
		b = builtinOf(name, true)
	}
	if b == noBuiltin {
		return code{}, syntax.ErrorAt(lit.Pos, allowed, "unknown metadata property %s", syntax.Clip(name))
	}
	return varying(func(e *Env) windows.Value { return e.envelope.column(b) }), nil
}

// hubMetadatum is a name after "IoTHub." whose value is in a header of the hub's events topic.
type hubMetadatum struct {
	name   string
	header string
	column builtin // has the value for the source devices; noBuiltin: ask Envelope.System
}

var hubMetadata = []hubMetadatum{
	{"ConnectionDeviceId", "iothub-connection-device-id", builtinHubDevice},
	{"ConnectionModuleId", "iothub-connection-module-id", builtinModule},
	{"ConnectionDeviceGenerationId", "iothub-connection-auth-generation-id", builtinHubGeneration},
	{"AuthGenerationId", "iothub-connection-auth-generation-id", builtinHubGeneration},
	{"MessageId", "message-id", builtinHubMessage},
	{"CorrelationId", "correlation-id", builtinHubCorrelation},
	{"AuthMethod", "iothub-connection-auth-method", noBuiltin},
	{"MessageSource", "iothub-message-source", noBuiltin},
	{"InterfaceName", "dt-subject", noBuiltin}, // Plug and Play now calls it the component name
}

func (m hubMetadatum) value(e *Env) windows.Value {
	if v := e.envelope.column(m.column); !v.IsNull() || e.envelope.System == nil {
		return v
	}
	return textOrNull(e.envelope.System(m.header))
}

// metadatum is a member of the record 'EventHub'.
type metadatum struct {
	name  string
	value func(*Envelope) windows.Value
}

func fromColumn(b builtin) func(*Envelope) windows.Value {
	return func(e *Envelope) windows.Value { return e.column(b) }
}

// eventHubMetadata is what Stream Analytics knows of an event from Event Hubs.
var eventHubMetadata = []metadatum{
	{"EventEnqueuedUtcTime", fromColumn(builtinEnqueued)},
	{"EventProcessedUtcTime", fromColumn(builtinProcessed)},
	{"PartitionId", fromColumn(builtinPartition)},
	{"PartitionKey", func(e *Envelope) windows.Value { return textOrNull(aliasString(e.Key)) }},
	{"Offset", func(e *Envelope) windows.Value { return windows.StringOf(strconv.FormatInt(e.Offset, 10)) }},
	{"SequenceNumber", sequenceNumber},
	{"Publisher", func(*Envelope) windows.Value { return windows.Value{} }},
	{"IoTConnectionDeviceId", func(e *Envelope) windows.Value {
		if e.DeviceID == "" && e.Property != nil { // a hub's events name their sender in a header
			id, _ := e.Property("iothub-connection-device-id")
			return textOrNull(id)
		}
		return textOrNull(e.DeviceID)
	}},
}

// sequenceNumber returns the number that Event Hubs clients see for a record of a hub's events topic,
// and the offset of any other record.
func sequenceNumber(e *Envelope) windows.Value {
	if e.System != nil {
		if n, err := strconv.ParseInt(e.System("gemello-sequence-number"), 10, 64); err == nil {
			return windows.BigintOf(n)
		}
	}
	return windows.BigintOf(e.Offset)
}

func eventHubRecord(e *Env) windows.Value {
	o := &windows.Object{}
	for _, m := range eventHubMetadata {
		o.Fields = append(o.Fields, windows.Field{Name: m.name, Value: m.value(e.envelope)})
	}
	return windows.RecordOf(o)
}

// userProperties returns all application properties of the message as a record.
func userProperties(e *Env) windows.Value {
	o := &windows.Object{}
	if e.envelope.Properties != nil {
		for name, value := range e.envelope.Properties {
			o.Fields = append(o.Fields, windows.Field{Name: name, Value: windows.StringOf(value)})
		}
	}
	return e.record(o)
}
