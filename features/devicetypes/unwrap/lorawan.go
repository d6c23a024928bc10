package unwrap

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"

	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// Uplink is a message of a LoRaWAN network server.
type Uplink struct {
	Frame []byte // empty for a join or another event, and for an uplink without a payload
	Port  string
	Time  windows.Tick // when the network received the frame, or 0
	JSON  []byte       // the message, with the member fPort; nil if the message only resembles an uplink
	Fault string       // why the frame cannot be read
}

// nearUplink matches the other messages of network servers, of which a codec would make wrong numbers.
var nearUplink = regexp.MustCompile(`(?s)^(?:` +
	// A downlink, a list of uplinks, a damaged uplink, or the JSON of another server.
	`\s*[\[{].*"(?i:end_device_ids|frm_payload|deduplicationId|(?:dev_?)?eui|f_?port|payload_(?:raw|hex)|payloadData|phyPayload)"\s*:` +
	`|\s*<.*DevEUI_` + // ThingPark's XML
	`|\n\$[[:xdigit:]-]{36}\x12` + // ChirpStack 4's Protobuf begins with a UUID and a time
	`|\x08.{1,5}\x12.[[:print:]]+\x1a.{2,101}\x22\x08.{2,8}[\x2a\x32])`) // ChirpStack 3's, with an ID, two names and the DevEUI

// ParseUplink reads a message of The Things Stack, or of ChirpStack 3 or 4, from its body and the body's
// events as JSON. It returns nil for a message that does not resemble an uplink.
func ParseUplink(body []byte, events []payload.Event) *Uplink {
	var o object
	if len(events) == 1 {
		o = parse(events[0].JSON)
	}
	frame, up := o.first("data"), parse(o["uplink_message"])
	switch {
	case o.has("end_device_ids", "uplink_message"):
		frame, o["fPort"] = up.first("frm_payload"), up["f_port"]
	case parse(o["deviceInfo"]).has("devEui"), o.has("deviceInfo", "devEUI") && o.has("deduplicationId", "applicationID"):
	case o.has("deviceInfo") && o.has("fPort"):
	case o.has("devEUI") && o.has("fPort") && !mayBeHex(textOf(frame)): // other servers use these names too
	case nearUplink.Match(body):
		return &Uplink{Fault: "it is not one complete JSON uplink of The Things Stack or ChirpStack; if the decoder reads the whole message, set 'envelope: none'"}
	default:
		return nil
	}
	u := &Uplink{Port: cmp.Or(textOf(o.first("fPort")), "0"), JSON: o.text()} // both servers leave out zero values
	u.Time, _ = windows.ParseTime(cmp.Or(textOf(up.first("received_at")), textOf(o.first("received_at", "time", "publishedAt"))))
	switch {
	case frame == nil:
	case json.Unmarshal(frame, &u.Frame) != nil || textOf(o["data_encode"]) == "hexstring":
		u.Fault = "the uplink's frame is not base64"
	case up.has("app_s_key") || parse(o["joinServerContext"]).has("appSKey"):
		u.Fault = "the uplink's frame is encrypted; let the network server decrypt payloads"
	}
	return u
}

func mayBeHex(text string) bool { return strings.Trim(text, "0123456789abcdefABCDEF") == "" }
