package config_test

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

func bridgeFlag(keys string) string {
	return `--bridges=[{broker: "mqtt://broker", template: "z/{deviceId...}", ` + keys + `}]`
}

func TestPrintedBridgesLoadAgain(t *testing.T) {
	c, err := load(nil, bridgeFlag(`protocol: 3.1.1, wrap_values: true, replace_invalid: "-", content_type: text/csv, device_ids: {Living room/lamp: 7, "a: b": on}`))
	if err != nil {
		t.Fatal(err)
	}
	if b := c.Bridges[0]; b.Protocol != "3.1.1" || b.ClientID != "" || b.DeviceIDs["Living room/lamp"] != "7" || b.DeviceIDs["a: b"] != "on" {
		t.Errorf("%+v", b)
	}
	var printed bytes.Buffer
	if err := c.Print(&printed); err != nil {
		t.Fatal(err)
	}
	again, err := load(nil, "--config="+configtest.File(t, "c.yaml", printed.String()))
	if err != nil || !reflect.DeepEqual(again.Bridges, c.Bridges) {
		t.Errorf("%v after printing:\n%s", err, &printed)
	}
}

func TestBadBridgeKeys(t *testing.T) {
	for keys, parts := range map[string][]string{
		`protocol: 4`:                  {"bridges[0].protocol", "5 or 3.1.1"},
		`content_type: json`:           {"bridges[0].content_type", "application/json"},
		`replace_invalid: "/"`:         {"bridges[0].replace_invalid", "- or _"},
		`device_ids: lamp`:             {"bridges[0].device_ids", "a mapping"},
		`device_ids: {a b: }`:          {"bridges[0].device_ids", "a mapping"},
		`device_ids: {a b: x, a b: y}`: {"bridges[0].device_ids", `"a b" appears twice`},
		`device_ids: {a b: c d}`:       {"bridges[0].device_ids", "not a device ID"},
		`device_ids: {a b: x, a/b: x}`: {"bridges[0].device_ids", `"a b" and "a/b" both map to x`},
	} {
		t.Run(keys, func(t *testing.T) {
			_, err := load(nil, bridgeFlag(keys))
			configtest.WantUsage(t, err, parts...)
		})
	}
}
