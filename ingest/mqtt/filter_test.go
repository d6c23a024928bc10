package mqtt

import (
	"bytes"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
)

func TestParseFilter(t *testing.T) {
	device, module := identity{"d", ""}, identity{"d", "m"}
	const usual = ""
	for _, tt := range []struct {
		id      identity
		filter  string
		prefix  string // usual: that of the kinds
		refused *violation
		kinds   []filterKind
	}{
		{device, "$iothub/twin/res/#", usual, nil, []filterKind{filterTwinRes}},
		{device, "$iothub/twin/res/200/#", usual, nil, []filterKind{filterTwinRes}},
		{device, "$iothub/twin/res/+/?$rid=7", usual, nil, []filterKind{filterTwinRes}},
		{device, "$iothub/twin/PATCH/properties/desired/#", usual, nil, []filterKind{filterDesired}},
		{device, "$iothub/twin/PATCH/properties/desired/+", usual, nil, []filterKind{filterDesired}},
		{device, "$iothub/twin/PATCH/#", usual, nil, []filterKind{filterDesired}},
		{device, "$iothub/twin/PATCH/properties/#", usual, nil, []filterKind{filterDesired}},
		{device, "$iothub/twin/#", usual, nil, []filterKind{filterTwinRes, filterDesired}},
		{device, "$iothub/methods/POST/#", usual, nil, []filterKind{filterMethods}},
		{device, "$iothub/methods/POST/+/#", usual, nil, []filterKind{filterMethods}},
		{device, "$iothub/methods/POST/+/+", usual, nil, []filterKind{filterMethods}},
		{device, "$iothub/methods/#", usual, nil, []filterKind{filterMethods}},
		{device, "$iothub/#", usual, nil, []filterKind{filterTwinRes, filterDesired, filterMethods}},
		{device, "$iothub/methods/POST/reboot/#", "reboot", nil, []filterKind{filterMethod}},
		{device, "$iothub/methods/POST/reboot/+", "reboot", nil, []filterKind{filterMethod}},
		{device, "$iothub/methods/res/#", usual, nil, nil},
		{device, "$iothub/twin/GET/#", usual, nil, nil},
		{device, "$iothub/twin/PATCH/properties/reported/#", usual, nil, nil},

		{device, "devices/d/messages/devicebound/#", usual, nil, []filterKind{filterDevicebound}},
		{device, "devices/d/messages/devicebound/+", usual, nil, []filterKind{filterDevicebound}},
		{device, "devices/+/messages/devicebound/#", usual, nil, []filterKind{filterDevicebound}},
		{device, "devices/d/messages/deviceBound/#", "devices/d/messages/deviceBound/", nil, []filterKind{filterDevicebound}},
		{identity{"d 1", ""}, "devices/d%201/messages/#", "devices/d%201/messages/devicebound/", nil, []filterKind{filterDevicebound}},
		{device, "devices/d/messages/#", usual, nil, []filterKind{filterDevicebound}},
		{device, "devices/d/#", usual, nil, []filterKind{filterDevicebound}},
		{device, "devices/d/messages/events/#", usual, nil, nil},
		{identity{"d+", ""}, "devices/d+/messages/devicebound/#", usual, nil, []filterKind{filterDevicebound}},

		{module, "devices/d/modules/m/#", usual, nil, []filterKind{filterModule}},
		{module, "devices/d/#", usual, nil, []filterKind{filterModule}},
		{module, "devices/+/modules/+/#", usual, nil, []filterKind{filterModule}},
		{module, "devices/%64/modules/m/#", "devices/%64/modules/m/", nil, []filterKind{filterModule}},
		{module, "devices/d/modules/m/inputs/#", usual, nil, []filterKind{filterInputs}},
		{module, "devices/+/modules/m/inputs/in/#", usual, nil, []filterKind{filterInputs}},
		{module, "devices/d/modules/m/messages/devicebound/#", usual, nil, []filterKind{filterModuleDevicebound}},
		{module, "devices/d/modules/+/messages/#", usual, nil, []filterKind{filterModuleDevicebound}},
		{module, "devices/d/modules/m/messages/events/#", usual, nil, nil},
		{module, "$iothub/twin/#", usual, nil, []filterKind{filterTwinRes, filterDesired}},

		{module, "devices/d/modules/n/#", usual, errForeignFilter, nil},
		{module, "devices/e/modules/m/#", usual, errForeignFilter, nil},
		{module, "devices/+/modules/n/#", usual, errForeignFilter, nil},
		{device, "devices/d/modules/m/#", usual, errForeignFilter, nil},
		{device, "devices/+/modules/+/#", usual, errForeignFilter, nil},
		{device, "devices/e/messages/devicebound/#", usual, errForeignFilter, nil},
		{device, "devices/e/#", usual, errForeignFilter, nil},
		{device, "devices/d+/messages/devicebound/#", usual, errForeignFilter, nil},

		{module, "devices/d/messages/devicebound/#", usual, errUnknownFilter, nil},
		{module, "devices/+/messages/devicebound/#", usual, errUnknownFilter, nil},
		{device, "devices/+/messages/events/#", usual, errUnknownFilter, nil},
		{device, "devices/#", usual, errUnknownFilter, nil},
		{device, "devices/+", usual, errUnknownFilter, nil},
		{device, "devices/d", usual, errUnknownFilter, nil},
		{device, "devices/d/telemetry", usual, errUnknownFilter, nil},
		{device, "devices/d/messages/devicebound/", usual, errUnknownFilter, nil},
		{device, "devices/d/messages/devicebound/x", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/POST/re+/#", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/POST/a/b/#", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/POST//#", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/POST/reboot", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/POST/reboot#", usual, errUnknownFilter, nil},
		{device, "$iothub/methods/#/reboot", usual, errUnknownFilter, nil},
		{device, "$iothub/twin/patch/properties/desired/#", usual, errUnknownFilter, nil},
		{device, "$iothub", usual, errUnknownFilter, nil},
		{device, "#", usual, errUnknownFilter, nil},
		{device, "+/+", usual, errUnknownFilter, nil},
		{device, "+/d/messages/devicebound/#", usual, errUnknownFilter, nil},
		{device, "$SYS/#", usual, errUnknownFilter, nil},
		{device, "$share/g/$iothub/#", usual, errSharedFilter, nil},
	} {
		var wants []filterMatch
		for _, k := range tt.kinds {
			prefix := tt.prefix
			if prefix == usual {
				prefix = tt.id.usualPrefix(k)
			}
			wants = append(wants, filterMatch{k, prefix})
		}
		got, refused := tt.id.parseFilter(tt.filter)
		if refused != tt.refused || !slices.Equal(got, wants) {
			t.Errorf("%+v: %s: %v %v, want %v %v", tt.id, tt.filter, got, refused, wants, tt.refused)
		}
	}
}

// TestFirmwareGetsWhatItsFiltersTakeIn has the filters of clients in the field, in their
// order: nanoFramework, CircuitPython, IoT Central's for MicroPython, and Azure's page on
// MQTT without an SDK. They stop, or miss something, when one is refused.
func TestFirmwareGetsWhatItsFiltersTakeIn(t *testing.T) {
	for _, tt := range []struct {
		filters  []string
		commands string // what their topics begin with
		desired  bool
	}{
		{[]string{"devices/d/messages/devicebound/#", "$iothub/twin/#", "$iothub/methods/POST/#"}, "devices/d/messages/devicebound/", true},
		{[]string{"devices/d/messages/devicebound/#", "$iothub/methods/#", "$iothub/twin/PATCH/properties/desired/#", "$iothub/twin/res/200/#"}, "devices/d/messages/devicebound/", true},
		{[]string{"devices/d/messages/events/#", "devices/d/messages/deviceBound/#", "$iothub/twin/res/#", "$iothub/methods/#"}, "devices/d/messages/deviceBound/", false},
		{[]string{"devices/d/messages/#", "$iothub/#"}, "devices/d/messages/devicebound/", true},
	} {
		f := start(t, Limits{})
		c, _ := f.connect(hello{})
		l := f.link()
		if codes := c.Subscribe(0, tt.filters...); !bytes.Equal(codes, make([]byte, len(tt.filters))) {
			t.Fatalf("%q: SUBACK %x", tt.filters, codes)
		}
		if !l.session.Method("r1", "reboot", nil) {
			t.Errorf("%q: no method", tt.filters)
		} else if topic, _ := c.received(); topic != "$iothub/methods/POST/reboot/?$rid=r1" {
			t.Errorf("%q: the method came by %s", tt.filters, topic)
		}
		if !l.session.Command(ingest.Command{Lock: "l1", Packet: 7}) {
			t.Errorf("%q: no command", tt.filters)
		} else if topic, _ := c.received(); topic != tt.commands+"%24.to=%2Fdevices%2Fd%2Fmessages%2FdeviceBound" {
			t.Errorf("%q: the command came by %s", tt.filters, topic)
		}
		if notified(c, l, 2) != tt.desired {
			t.Errorf("%q: desired properties: want %t", tt.filters, tt.desired)
		}
		req := []byte{0, 3}
		for _, filter := range tt.filters {
			req = append(req, str(filter)...)
		}
		c.Send(frame(0xa2, req))
		c.Expect(typeUnsuback)
		if l.session.Method("r2", "reboot", nil) || l.session.Command(ingest.Command{Lock: "l2", Packet: 8}) || notified(c, l, 3) {
			t.Errorf("%q: still subscribed", tt.filters)
		}
	}
}

func FuzzParseFilter(f *testing.F) {
	for _, s := range []string{"$iothub/#", "devices/d/modules/m/#", "devices/+/messages/#", "#", "$share/g/a", "$iothub/methods/POST/a/#"} {
		f.Add(s, "d", "m")
		f.Add(s, "d", "")
	}
	f.Fuzz(func(t *testing.T, filter, device, module string) {
		wants, refused := identity{device, module}.parseFilter(filter)
		if refused != nil && wants != nil {
			t.Errorf("%q is refused and brings %v", filter, wants)
		}
	})
}
