package driver_test

import (
	"fmt"
	"testing"
)

func withoutEnvelope(body string) string {
	return fmt.Sprintf("fields: {t: number}\ndrivers: [{format: bytes, decoder: %q}]", "function Decoder(bytes) { "+body+" }")
}

const protobufUplink = "\n$3ac7e3c4-4401-4b8d-9386-a5c902f9202d\x12\x02\x08\x01\x40\x02\x52\x01+"

func TestACodecNeverReadsAnotherServersUplinkAsAFrame(t *testing.T) {
	t.Parallel()
	const refused = `1 unreadable:*1`
	check(t, withoutEnvelope("return {t: bytes[0]}"), [][2]string{
		{`{"app_eui":"01","dev_eui":"02","payload":"Kw==","port":2}`, refused},            // Helium
		{`{"cmd":"rx","EUI":"01","fcnt":7,"port":2,"data":"2b"}`, refused},                // Loriot
		{`{"DevEUI_uplink":{"DevEUI":"01","FPort":2,"payload_hex":"2b"}}`, refused},       // ThingPark
		{`<?xml version="1.0"?><DevEUI_uplink><FPort>2</FPort></DevEUI_uplink>`, refused}, // ThingPark
		{`{"dev_id":"d","port":2,"payload_raw":"Kw=="}`, refused},                         // The Things Network 2
		{`{"WirelessDeviceId":"d","PayloadData":"Kw=="}`, refused},                        // AWS
		{`{"devEUI":"01","fPort":2,"data":"0C35"}`, refused},                              // hex that is also valid base64
		{`{"devEUI":"01","fPort":2,"payload":"Kw=="}`, refused},
		{protobufUplink, refused},
		{"\x08\x01\x12\x03app\x1a\x04soil\x22\x0812345678\x2a\x00\x5a\x01+", refused}, // ChirpStack 3
		{`{"devEUI":"01","fPort":2,"data":"Kw=="}`, `1 {"t":43.0}`},
		{`{"confirmed":true}`, `1 {"t":123.0}`},
		{"\x08\x01\x12\x01a", `1 {"t":8.0}`},
	})
}

func TestADecoderThatUnwrapsMessagesItselfKeepsItsInput(t *testing.T) {
	t.Parallel()
	const (
		text  = "const text = String.fromCharCode(...bytes); "
		chirp = `{"deviceInfo":{"devEui":"01"},"fPort":2,"data":"Kw==","object":{"t":4}}`
	)
	for code, body := range map[string]string{
		text + `return {t: /"data":"(.*?)"/.exec(text)[1].length}`:                 chirp,
		text + `return {t: text.split("\"data\":")[1].indexOf(",") - 2}`:           chirp,
		text + `const m = JSON.parse(text); return {t: m.data.length << 0}`:        chirp,
		text + `return {t: JSON.parse(text)["data"].length << 0}`:                  chirp,
		text + `const {fPort, data} = JSON.parse(text); return {t: fPort << 1}`:    chirp,
		text + `const {parse} = JSON; return parse(text).object`:                   chirp,
		text + `return {t: +/decoded_payload\D*(\d)/.exec(text)[1]}`:               things(`"frm_payload":"Kw==","decoded_payload":{"t":4}`),
		text + `const m = JSON.parse(text); return {t: m.port << 1}`:               `{"devEui":"01","port":2}`,
		`const varint = (i) => bytes[i]; return {t: 2 * varint(bytes.length - 4)}`: protobufUplink,
	} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			check(t, withoutEnvelope(code), [][2]string{{body, `1 {"t":4.0}`}})
		})
	}
}
