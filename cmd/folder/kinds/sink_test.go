package kinds

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/delivery/sinkfile"
	"github.com/gemello/gemello/sinks/definition"
)

// loadNotifying loads a folder of sinks and rules. The variables are named as in the files, such as ${URL}.
func loadNotifying(files, variables map[string]string) *folder.Folder {
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return folder.Load(folder.Options{FS: fsys, Kinds: []folder.Kind{sinkKind(), alarmKind()}, AllowUnset: true, LookupEnv: func(name string) (string, bool) {
		return variables["${"+strings.TrimPrefix(name, folder.VariablePrefix)+"}"], true
	}})
}

func TestAnExportedSinkLoadsWithAndWithoutItsSecrets(t *testing.T) {
	const hook = "https://127.0.0.1/hush"
	for _, d := range []definition.Sink{
		{Topic: "t", Postgres: "postgres://u:hush@127.0.0.1/db", Key: []string{"deviceId", "null"}, From: "1h"},
		{Topic: "t", Files: "history", Format: "csv"},
		{Topic: "t", Files: "https://127.0.0.1/c?sig=hush"},
		{Topic: "t", Files: "s3://b/p", S3AccessKey: "id", S3SecretKey: "@hush", S3SessionToken: "hush"},
		{Topic: "t", Webhook: hook, Secret: "hush", Authorization: "hush", Headers: "Content-Type: text/plain\nX-Key: hush", Template: "{ ${X} {{n}}"},
		{Alarms: true, Webhook: hook, Template: "@here\r\n\t{{rule}} \n"},
		{Alarms: true, Webhook: hook, Template: "@here \n\t{{rule}}"},
		{Alarms: true, Email: []string{"Ops <a@example.com>"}, SMTP: "smtp://hush@127.0.0.1", SMTPPassword: "hush", SMTPCA: "PEM\nPEM"},
		{Topic: "t", Action: "method", MQTTTopic: "a/{{deviceId}}", MQTTResponseTopic: "b/{{deviceId}}"},
		{Topic: "t", MQTT: "a/{{deviceId}}", QoS: "0", MaxAge: "5m", From: "start", Retain: true},
		{
			Topic: "t", Kafka: "broker:9093", Format: "avro", Registry: hook, KafkaCert: "PRIVATE KEY hush", KafkaKey: "hush",
			KafkaSASL: "PLAIN", KafkaUser: "u", KafkaPassword: "hush",
		},
	} {
		d.Name = "s"
		r := sinkfile.Describe(d.WithDefaults(), true)
		files, variables := map[string]string{"sinks/s.yaml": r.YAML}, map[string]string{}
		for _, file := range r.Files {
			files["sinks/"+file.Name] = file.Text
		}
		for key, value := range r.Secrets {
			variables[resource.Variable(r.Ref, key)] = value
		}
		if strings.Contains(fmt.Sprint(files), "hush") {
			t.Errorf("the export has a secret: %v", files)
		}
		if f := loadNotifying(files, nil); len(f.Errors)+len(f.Warnings) > 0 {
			t.Errorf("%swithout variables: %v %v", r.YAML, f.Errors, f.Warnings)
		}
		if f := loadNotifying(files, variables); len(f.Items) != 1 || !reflect.DeepEqual(f.Items[0].Definition, &d) || f.Items[0].YAML != r.YAML {
			t.Errorf("%sdoes not load as %+v: %v", r.YAML, d, f.Errors)
		}
	}
}

func TestEachOptionOfASinkIsExportedOrHidden(t *testing.T) {
	for i := range new(definition.Sink).Options() {
		d := definition.Sink{Name: "s"}
		o := d.Options()[i]
		switch v := o.Value.(type) {
		case *string:
			*v = "https://hush@host"
		case *[]string:
			*v = []string{"x"}
		case *bool:
			*v = true
		}
		r := sinkfile.Describe(d, false)
		private := o.Secret || o.Key == "template" || o.Key == "s3_access_key"
		if !strings.Contains(r.YAML, "\n"+o.Key+": ") || (private && strings.Contains(r.YAML, "hush")) {
			t.Errorf("a viewer sees %s as\n%s", o.Key, r.YAML)
		}
	}
}

func TestAnExportedRuleLoadsAsItWas(t *testing.T) {
	rule := alarm.Rule{
		Name: "1", When: "t > 1 \r\n\tAND door = '${X}'", Clear: "t < 0\n  OR off = 1", Description: "a\u2028b: #",
		Severity: alarm.Warning, Notify: []string{"true"},
	}
	r := conditions.Describe(rule)
	f := loadNotifying(map[string]string{"alarms/r.yaml": r.YAML}, nil)
	if len(f.Items) != 1 || !reflect.DeepEqual(f.Items[0].Definition, &rule) || strings.Contains(r.YAML, "severity") {
		t.Errorf("%s: %v", r.YAML, f.Errors)
	}
	var reads []string
	for _, read := range r.Uses().Reads {
		reads = append(reads, fmt.Sprintf("%s:%d %s.%s", read.Key, read.Line, read.Name, read.Field))
	}
	if got := strings.Join(reads, ", "); got != "topic:0 devices., when:1 devices.t, when:2 devices.door, clear:1 devices.t, clear:2 devices.off, notify:0 true." {
		t.Errorf("the rule reads %s", got)
	}
}

func TestMistakesInSinksAndRulesHaveTheirLines(t *testing.T) {
	const hook = "alarms: true\nwebhook: ${URL}\n"
	for _, c := range []struct{ sink, rule, want string }{
		{hook, "alarms:\n- silent: ${T}\n  notify: ${A}\n  escalate: ${B}", "<nil>"},
		{hook + `template: '{"a": {{rule}}'`, "silent: 1m", "s.yaml:3: template: the template must be JSON"},
		{hook + "authorization: hush", "silent: 1m", "s.yaml:3: authorization: secrets are not allowed"},
		{hook + "headers: {X-Key: hush}", "silent: 1m", "s.yaml:3: headers"},
		{hook + "secret_file: ../../key", "silent: 1m", "s.yaml:3: secret: ../../key is outside"},
		{"topic: h.events\nfiles: f", "silent: 1m\nnotify: [s]", "r.yaml:2: s is not an alarm sink"},
		{hook, "when: |\n  a > 1\n  AND AND", "r.yaml:3: when"},
		{hook, "silent: 1m\nsql_rules: 7", `r.yaml:2: unknown key "sql_rules"`},
		{hook, "- silent: 1m\n- silent: 2m", "r.yaml:1: the file has 2 resources"},
	} {
		f := loadNotifying(map[string]string{"sinks/s.yaml": c.sink, "alarms/r.yaml": c.rule}, nil)
		f.CheckLinks(nil)
		if got := fmt.Sprint(errors.Join(f.Errors...)); !strings.Contains(got, c.want) || strings.Contains(got, "hush") {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
