package servecmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestPrintConfigFindsWhatWouldStopTheStart(t *testing.T) {
	t.Parallel()
	junk := configtest.File(t, "junk", "junk")
	for _, c := range []struct {
		text, want string
		mayStart   bool // on a stored hub
	}{
		{"alarms: [{name: a, when: t > 1, notify: [opps]}]", "opps", true},
		{"alarms: [{name: a, when: t > 1, notify: [s]}]\nsinks: [{name: s, topic: t, files: f}]", "not an alarm sink", false},
		{"alarms: [{name: a, when: t > 1, topic: gemello.settings}]", "internal state", false},
		{"routes: [{name: r, endpoints: ['webhook:w']}]", "not defined", true},
		{"routes: [{name: r, condition: 'a = = 1', endpoints: [events]}]", "invalid condition", false},
		{"dashboards: [missing.yaml]", "missing.yaml", false},
		{"sinks: [{name: s, topic: t, files: ../f}]", "archive.dir", false},
		{"sinks: [{name: s, topic: t, mqtt: 'a/{{b'}]", "mqtt", false},
		{"pipelines: [{name: p, query: SELECT a INTO __x FROM devices}]", "reserved", true},
		{"pipelines: [{name: p, query: SELECT udf.f(a) AS b INTO x FROM devices, functions: {f: 'function main(a) { ( }'}}]", "pipelines", false},
		{"bridges: [{name: b, broker: 'ftp://127.0.0.1', template: 'a/{deviceId}'}]", "bridge b", false},
		{"listeners: {mqtts: '127.0.0.1:1', https: '127.0.0.1:1'}", "another port", false},
		{"tls: {cert: JUNK, key: JUNK}", "server certificate", false},
		{"secrets: {key_file: JUNK}", "secrets.key_file", false},
		{"log: {auth_file: JUNK}", "log.auth_file", false},
	} {
		args := []string{"serve", "--print-config", "--config", configtest.File(t, "c.yaml", strings.ReplaceAll(c.text, "JUNK", junk))}
		code, stdout, stderr := cmdtest.Shell{}.Run(t, args...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, c.want)
		code, _, stderr = cmdtest.Shell{}.Run(t, append(args, "--kafka", "127.0.0.1:1")...)
		if (code == cli.ExitDone) != c.mayStart || !strings.Contains(stderr, c.want) {
			t.Errorf("%s on a stored hub: exit code %d, %s", c.text, code, stderr)
		}
	}
}

func TestPrintConfigBuildsEachKindOfSinkAndWritesNothing(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	file := configtest.File(t, "c.yaml", `
routing: {private_webhooks: true}
alarms: [{name: a, when: t > 1, notify: [mail]}]
bridges: [{name: b, broker: 'mqtt://127.0.0.1:1', template: 'a/{deviceId}'}]
sinks:
- {name: mail, alarms: true, email: [a@example.com], smtp: 'smtp://127.0.0.1:1'}
- {name: files, topic: t, files: f}
- {name: hook, topic: t, webhook: 'http://127.0.0.1:1', quiet: 1m, key: [a]}
- {name: action, topic: t, action: twin}
- {name: mqtt, topic: t, mqtt: a/b}
- {name: kafka, topic: t, kafka: '127.0.0.1:1', kafka_topic: u}
- {name: table, topic: t, postgres_file: `+configtest.File(t, "url", "postgres://u@127.0.0.1:1/d")+"}")
	code, _, stderr := cmdtest.Shell{}.Run(t, "serve", "--print-config", "--config", file, "--data", data)
	if _, err := os.Stat(data); code != cli.ExitDone || stderr != "" || err == nil {
		t.Errorf("exit code %d, %s; the data directory: %v", code, stderr, err)
	}
}
