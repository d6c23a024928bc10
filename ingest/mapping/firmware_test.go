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
