package devicecmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestMethodInvokeExitCodes(t *testing.T) {
	for _, tt := range []struct {
		id     string
		args   []string
		code   int
		stdout string
		stderr string
	}{
		{"d200", nil, cli.ExitDone, "{\n  \"ok\": true\n}\n", ""},
		{"d200", []string{"--json"}, cli.ExitDone, "{\n  \"status\": 200,\n  \"payload\": {\n    \"ok\": true\n  }\n}\n", ""},
		{"d400", nil, cli.ExitFailed, "{\n  \"ok\": true\n}\n", "status 400"},
		{"offline", nil, cli.ExitFailed, "", "DeviceNotOnline"},
		{"d200", []string{"--payload", "{"}, cli.ExitUsage, "", "--payload"},
		{"d200", []string{"--payload", "@/none"}, cli.ExitUsage, "", "--payload"},
		{"d200", []string{"--timeout", "4s"}, cli.ExitUsage, "", "--timeout"},
		{"d200", []string{"--timeout", "5500ms"}, cli.ExitUsage, "", "--timeout"},
		{"d200", []string{"--connect-timeout", "301s"}, cli.ExitUsage, "", "--connect-timeout"},
	} {
		f := cmdtest.NewFakeAdmin(t)
		code, stdout, stderr := f.Run(t, "", append([]string{"method", "invoke", tt.id, "m"}, tt.args...)...)
		if code != tt.code || stdout != tt.stdout || !strings.Contains(stderr, tt.stderr) || (tt.stderr == "") != (stderr == "") {
			t.Errorf("%s %v: code %d, stdout %q, stderr %q", tt.id, tt.args, code, stdout, stderr)
		}
	}
}

func TestMethodInvokeSendsItsRequest(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, _, stderr := f.Run(t, `"foo"`, "method", "invoke", "d200", "a*b", "--payload", "-", "--timeout", "1m", "--connect-timeout", "7s")
	if code != cli.ExitDone {
		t.Fatal(stderr)
	}
	f.Called(t, `POST /api/v1/twins/d200/methods {"methodName":"a*b","payload":"foo","responseTimeoutInSeconds":60,"connectTimeoutInSeconds":7}`)
}

func TestMethodInvokeWithAndWithoutTopics(t *testing.T) {
	const timeouts = `,"responseTimeoutInSeconds":30,"connectTimeoutInSeconds":0}`
	for _, tt := range []struct{ args, request, usage string }{
		{args: "m", request: `{"methodName":"m","payload":null`},
		{args: "--topic c --response-topic r", request: `{"mqttTopic":"c","mqttResponseTopic":"r","payload":null`},
		{args: "--topic c --response-topic r --payload ON", request: `{"mqttTopic":"c","mqttResponseTopic":"r","payload":"ON"`},
		{args: "--topic c --response-topic r --payload -", request: `{"mqttTopic":"c","mqttResponseTopic":"r","payload":"{\"a\": 1}"`},
		{args: "", usage: "gemello"},
		{args: "--topic c", usage: "must be used together"},
		{args: "m --response-topic r", usage: "must be used together"},
		{args: "m --topic c --response-topic r", usage: "has no method name"},
	} {
		f := cmdtest.NewFakeAdmin(t)
		code, _, stderr := f.Run(t, `{"a": 1}`, strings.Fields("method invoke d200 "+tt.args)...)
		if tt.usage == "" {
			f.Called(t, "POST /api/v1/twins/d200/methods "+tt.request+timeouts)
		} else if code != cli.ExitUsage || !strings.Contains(stderr, tt.usage) {
			t.Errorf("%s: code %d, stderr %q", tt.args, code, stderr)
		}
	}
}
