package action

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

// rowCases give the request as text, or the part of an error after "!".
var rowCases = []struct{ kind, row, want string }{
	{"twin", `{"deviceId":"d","desired":{"fan":"on"}}`, `d {"properties":{"desired":{"fan":"on"}}}`},
	{"twin", `{"DEVICEID":7,"ModuleId":"m","Tags":" {\"a\":1}"}`, `7/m {"tags":{"a":1}}`},
	{"twin", `{"deviceid":"x","deviceId":"d","moduleId":null,"tags":{}}`, `d {"tags":{}}`},
	{"twin", `{"deviceId":"d","Desired.Fan.speed":9007199254740993,"desired.Fan.old":null,"tags.a":"<b>"}`,
		`d {"tags":{"a":"<b>"},"properties":{"desired":{"Fan":{"old":null,"speed":9007199254740993}}}}`},
	{"twin", `[1]`, "!not a JSON object"},
	{"twin", `null`, "!not a JSON object"},
	{"twin", `{"desired":{}}`, "!no deviceId"},
	{"twin", `{"deviceId":{"a":1},"desired":{}}`, "!deviceId must be text"},
	{"twin", `{"deviceId":"a/b","desired":{}}`, "!invalid"},
	{"twin", `{"deviceId":"d","desired":null}`, "!neither desired nor tags"},
	{"twin", `{"deviceId":"d","desired":""}`, "!must be a record"},
	{"twin", `{"deviceId":"d","desired":"{}},\"tags\":{\"a\":1"}`, "!must be a record"},
	{"twin", `{"deviceId":"d","desired":{},"desired.a":1}`, "!both desired and"},
	{"twin", `{"deviceId":"d","desired.a":null,"desired.a.b":1}`, "!conflicts"},
	{"command", `{"deviceId":"d","message":"héllo","correlationid":"q 1","messageId":5}`, "d héllo %24.mid=5&%24.cid=q%201"},
	{"command", `{"deviceId":"d","message":""}`, "d"},
	{"command", `{"deviceId":"d","message.a":1,"properties.x":2,"properties.y":"z","properties.no":null}`, `d {"a":1} %24.ct=application%2Fjson&%24.ce=utf-8&x=2&y=z`},
	{"command", `{"deviceId":"d"}`, "!no message"},
	{"command", `{"deviceId":"d","message":"m","properties":{"$.mid":"x"}}`, "!not a valid application property"},
	{"command", `{"deviceId":"d","message":"` + strings.Repeat("x", device.MaxCommandBytes+1) + `"}`, "!too large"},
	{"method", `{"deviceId":"d","method":"reboot"}`, "d reboot 0s 30s"},
	{"method", `{"deviceId":"d","Method":"m","payload":"x","connectTimeoutInSeconds":2,"responseTimeoutInSeconds":5}`, `d m "x" 2s 5s`},
	{"method", `{"deviceId":"d","payload":1}`, "!no method"},
	{"method", `{"deviceId":"d","method":"m","responseTimeoutInSeconds":1e9}`, "!from 5 to 300"},
}

func TestRowsBecomeRequests(t *testing.T) {
	for _, c := range rowCases {
		r, err := parse(c.kind, []byte(c.row), topics{})
		if part, fails := strings.CutPrefix(c.want, "!"); fails || err != nil {
			if !fails || err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%.80s: error %v, want %s", c.row, err, c.want)
			}
			continue
		}
		a := &r.action
		got := fmt.Sprintf("%s %s %s %s %s", a.Ref, a.Body, a.Command.Body, a.Command.Bag, r.call.Payload)
		if c.kind == device.KindMethod {
			got += fmt.Sprint(" ", r.call.ConnectTimeout, r.call.ResponseTimeout)
		}
		if got = strings.Join(strings.Fields(got), " "); got != c.want {
			t.Errorf("%s gives\n%s, want\n%s", c.row, got, c.want)
		}
	}
}

func FuzzRow(f *testing.F) {
	for _, c := range rowCases {
		f.Add([]byte(c.row))
	}
	f.Fuzz(func(t *testing.T, row []byte) {
		for _, kind := range []string{device.KindTwin, device.KindCommand, device.KindMethod} {
			r, err := parse(kind, row, topics{})
			if err == nil && (r.action.Ref.Valid() != nil || kind == device.KindTwin && !json.Valid(r.action.Body)) {
				t.Errorf("%s: the request is %+v", kind, r)
			}
		}
	})
}
