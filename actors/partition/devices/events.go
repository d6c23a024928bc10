package devices

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// Values of events (azure-iot-wire 9.4 and 9.5).
const (
	eventJSON          = "application/json"
	eventUTF8          = "utf-8"
	sequenceDigits     = 32
	sourceTwin         = "twinChangeEvents"
	sourceLifecycle    = "deviceLifecycleEvents"
	sourceJob          = "deviceJobLifecycleEvents"
	sourceConnection   = "deviceConnectionStateEvents"
	schemaTwin         = "twinChangeNotification"
	schemaLifecycle    = "deviceLifecycleNotification"
	schemaJob          = "deviceJobLifecycleNotification"
	schemaConnection   = "deviceConnectionStateNotification"
	operationUpdate    = "updateTwin"
	operationReplace   = "replaceTwin"
	operationCreate    = "createDeviceIdentity"
	operationDelete    = "deleteDeviceIdentity"
	operationConnected = "deviceConnected"
	operationGone      = "deviceDisconnected"
)

func (d *Core) emitsEvents() bool { return !d.suppressed && d.o.Routing.Events != "" }

// event routes one event (azure-iot-wire 9.5). Of a change of the twin, routes see
// the twin as it was before.
func (d *Core) event(r *partition.Record, ref device.Ref, source, schema, operation string, body func([]byte) []byte) {
	if !d.emitsEvents() {
		return
	}
	rt := d.router
	m := &rt.message
	m.source, m.category = slices.Index(categories[:], source), source
	m.deviceID, m.moduleID, m.arrival, m.offset = ref.Device, ref.Module, r.Arrival, r.Offset
	m.auth, m.generation, m.model = "", "", ""
	rt.body = body(rt.body[:0])
	m.body = rt.body
	m.arena = device.AppendTimestamp(m.arena[:0], r.Arrival.Time())
	at := partition.Text(m.arena)
	correlation := partition.Text(r.Header(device.HeaderAudit))
	if correlation == "" {
		from := len(m.arena)
		m.arena = strconv.AppendInt(m.arena, int64(d.o.Partition), 10)
		m.arena = strconv.AppendInt(append(m.arena, '-'), r.Offset, 10)
		correlation = partition.Text(m.arena[from:])
	}
	m.props = append(m.props[:0],
		property{code: partition.HeaderContentType, value: eventJSON}, property{code: partition.HeaderContentEncoding, value: eventUTF8},
		property{code: partition.HeaderCorrelationID, value: correlation}, property{code: partition.HeaderUserID, value: d.o.Routing.HubName})
	m.size = len(m.body) + len(eventJSON) + len(eventUTF8) + len(correlation) + len(d.o.Routing.HubName)
	for _, p := range [...]property{
		{code: partition.HeaderEventSchema, value: schema}, {code: partition.HeaderEventHub, value: d.o.Routing.HubName},
		{code: partition.HeaderEventDevice, value: ref.Device}, {code: partition.HeaderEventModule, value: ref.Module},
		{code: partition.HeaderEventTime, value: at}, {code: partition.HeaderEventOperation, value: operation},
	} {
		if p.value != "" {
			m.props = append(m.props, p)
			m.size += len(partition.HeaderNames[p.code]) + len(p.value)
		}
	}
	if err := d.route(); err != nil {
		rt.err = err
	}
}

// lifecycleEvent tells that an identity was made or deleted; the body is its
// twin. That it is a module's says the module id alone, here and of connections.
func (d *Core) lifecycleEvent(r *partition.Record, doc *Device, operation string) {
	d.event(r, doc.Identity.Ref(), sourceLifecycle, schemaLifecycle, operation, doc.AppendEventView)
}

// created tells of a new device or module before configurations change its twin. It
// keeps a copy for the routes of that change, which see the twin as it was before.
func (d *Core) created(r *partition.Record, n *Device) {
	doc := *n
	d.put(doc.Identity.Ref().Key(), &doc)
	d.lifecycleEvent(r, &doc, operationCreate)
}

// twinEvent tells what an update changed, or the whole twin that a replacement
// made.
func (d *Core) twinEvent(r *partition.Record, doc *Device, replaced bool, delta *device.Delta) {
	ref := doc.Identity.Ref()
	if replaced {
		d.event(r, ref, sourceTwin, schemaTwin, operationReplace, doc.AppendEventView)
		return
	}
	if *delta == (device.Delta{}) {
		return // nothing was touched
	}
	d.event(r, ref, sourceTwin, schemaTwin, operationUpdate, func(b []byte) []byte { return doc.Twin.AppendDelta(b, delta) })
	if rt := d.router; rt.plan.gateway != nil && delta.Reported != nil && d.emitsEvents() && rt.err == nil {
		rt.err = d.storeTwinChange(doc)
	}
}

// connectionEvent tells that an entity connected or disconnected. The sequence
// number is the record's offset plus one: all records of a device are in one
// partition, so it grows for ever, also over deletion and re-creation.
func (d *Core) connectionEvent(r *partition.Record, ref device.Ref, connected bool) {
	operation := operationGone
	if connected {
		operation = operationConnected
	}
	d.event(r, ref, sourceConnection, schemaConnection, operation, func(b []byte) []byte {
		return fmt.Appendf(b, `{"sequenceNumber":"%0*X"}`, sequenceDigits, r.Offset+1)
	})
}
