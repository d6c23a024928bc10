package mapping

import "testing"

func TestTheTemplateSaysWhichFirmwareARuleIsFor(t *testing.T) {
	for _, tc := range []struct {
		template, topic     string
		isTasmota, isZigbee bool
	}{
		{template: "stat/{deviceId}/+", topic: "stat/plug/Mem1", isTasmota: true},
		{template: "stat/{deviceId}/#", topic: "stat/plug/MEM", isTasmota: true},
		{template: "+/{deviceId}/{kind}", topic: "stat/plug/LOGGING", isTasmota: true},
		{template: "stat/{deviceId}/RESULT", topic: "stat/plug/RESULT", isTasmota: true},
		{template: "home/{deviceId}/#", topic: "home/plug/stat/RESULT", isTasmota: true},
		{template: "+/{deviceId}/+", topic: "tele/plug/RESULT"},
		{template: "stat/{deviceId}/rpm", topic: "stat/fan/rpm"},
		{template: "stat/{deviceId}", topic: "stat/fan"},
		{template: "home/{deviceId}/#", topic: "home/fan/stat/rpm"},
		{template: "zigbee2mqtt/{deviceId...}", isZigbee: true},
		{template: "home/zigbee2mqtt-2/{deviceId}", isZigbee: true},
		{template: "zigbee2mqtt/{deviceId}/#"}, // for output: attribute
		{template: "rtl_433/{deviceId...}"},
	} {
		p, err := Compile(Spec{Template: tc.template})
		if err != nil {
			t.Fatal(err)
		}
		if p.TakesTasmotaAnswer(tc.topic) != tc.isTasmota || p.IsForZigbee2MQTT() != tc.isZigbee {
			t.Errorf("not so: %+v", tc)
		}
	}
}

func TestAChannelOfAZigbeeSensorIsNoSensor(t *testing.T) {
	for _, tc := range []struct {
		name, payload string
		isNew         bool
	}{
		{name: "hall/l1", payload: `{"state":"ON"}`},
		{name: "hall/left", payload: `{"position":40}`},
		{name: "hall/c2", payload: `{"state":"OPEN"}`},
		{name: "hall/3", payload: `{"brightness":9}`},
		{name: "hall/left", payload: `{"state":"ON","linkquality":80}`, isNew: true},
		{name: "hall/l1", payload: `{"state":"ON","linkquality":80}`, isNew: true},
		{name: "hall/lights", payload: `{"state":"ON"}`, isNew: true},
		{name: "porch/left", payload: `{"state":"ON"}`, isNew: true},
	} {
		isSensor := func(name string) bool { return name == "hall" }
		if NamesZigbeeSensor(tc.name, []byte(tc.payload), isSensor) != tc.isNew {
			t.Errorf("not so: %+v", tc)
		}
	}
}
