package config_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// load reads what an environment and a command line say. A flag without a value is true.
func load(env map[string]string, flags ...string) (*config.Config, error) {
	s := config.Source{Flags: map[string][]string{}, LookupEnv: func(name string) (string, bool) { v, ok := env[name]; return v, ok }}
	for _, f := range flags {
		key, value, ok := strings.Cut(strings.TrimPrefix(f, "--"), "=")
		if !ok {
			value = "true"
		}
		switch key {
		case "config":
			s.File = value
		case "hostname":
			s.Hostname = value
		case "kafka":
			s.Kafka = strings.Split(value, ",")
		default:
			s.Flags[key] = append(s.Flags[key], value)
		}
	}
	return s.Load()
}

func TestFlagWinsOverEnvironmentOverFileOverDefault(t *testing.T) {
	file := configtest.File(t, "c.yaml", "hub: from-file\nlog: {partitions: 3, retention: 2d, listen: '127.0.0.1:1'}\nhostnames: [a.localhost]\n")
	env := map[string]string{"GEMELLO_LOG_PARTITIONS": "4", "GEMELLO_LOG_LISTEN": "127.0.0.1:2", "GEMELLO_HOSTNAMES": "b.localhost, c.localhost"}
	c, err := load(env, "--config="+file, "--log.listen=127.0.0.1:3")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ key, got, want string }{
		{"default", c.Listeners.MQTTS, ":8883"},
		{"file", c.Hub, "from-file"},
		{"file, a duration", c.Log.Retention.String(), "2d"},
		{"environment over file", config.LeafText(reflect.ValueOf(c.Log.Partitions)), "4"},
		{"environment, a list", strings.Join(c.Hostnames, "+"), "b.localhost+c.localhost"},
		{"flag over environment", c.Log.Listen.String(), "127.0.0.1:3"},
	} {
		if tc.got != tc.want {
			t.Errorf("%s: %q, want %q", tc.key, tc.got, tc.want)
		}
	}
	for key, want := range map[string]string{"hub": file + ":1", "log.partitions": "GEMELLO_LOG_PARTITIONS", "log.listen": "--log.listen"} {
		if c.Origin[key] != want {
			t.Errorf("origin of %s: %q, want %q", key, c.Origin[key], want)
		}
	}
}

func TestPipelinesHaveDefaultsOfTheirOwn(t *testing.T) {
	file := configtest.File(t, "c.yaml", `
pipelines:
  - name: temperature
    out_of_order: 2s
    on_late: side_output
    query: |
      SELECT deviceId INTO x FROM devices
  - {name: other, query: SELECT deviceId INTO y FROM devices, late: 1h, arrival: read}
`)
	c, err := load(nil, "--config="+file)
	if err != nil {
		t.Fatal(err)
	}
	first := pipeline.Default()
	first.Name, first.Query = "temperature", "SELECT deviceId INTO x FROM devices\n"
	first.OutOfOrder, first.OnLate = 2*windows.Second, "side_output"
	second := pipeline.Default()
	second.Name, second.Query, second.Late, second.Arrival = "other", "SELECT deviceId INTO y FROM devices", windows.Hour, "read"
	if want := []pipeline.Definition{first, second}; !reflect.DeepEqual(c.Pipelines, want) {
		t.Errorf("pipelines\n%+v\nwant\n%+v", c.Pipelines, want)
	}
	byFlag, err := load(nil, "--pipelines=[{name: temperature, query: SELECT deviceId INTO x FROM devices}]")
	if err != nil || len(byFlag.Pipelines) != 1 {
		t.Errorf("--pipelines: %+v %v", byFlag, err)
	}
	list := configtest.File(t, "p.yaml", "- {name: a, query: SELECT deviceId INTO x FROM devices}\n- {name: b, query: SELECT deviceId INTO x FROM devices}\n")
	byFile, err := load(map[string]string{"GEMELLO_PIPELINES": "@" + list})
	if err != nil || len(byFile.Pipelines) != 2 {
		t.Errorf("GEMELLO_PIPELINES=@file: %+v %v", byFile, err)
	}
}

func TestPasswordComesFromItsFile(t *testing.T) {
	file := configtest.File(t, "pw", "hunter2\n")
	args := []string{"--log.sasl.mechanism=PLAIN", "--log.sasl.user=u", "--log.sasl.password_file=" + file, "--kafka=127.0.0.1:1"}
	c, err := load(nil, args...)
	if err != nil || c.Log.SASL.Password != "hunter2" {
		t.Errorf("password %q, %v", c.Log.SASL.Password, err)
	}
	c, err = load(map[string]string{"GEMELLO_LOG_SASL_PASSWORD": "env"}, args...)
	if err != nil || c.Log.SASL.Password != "env" {
		t.Errorf("password %q, %v", c.Log.SASL.Password, err)
	}
}

func TestVariablesThatAreNoSettingsAreNamed(t *testing.T) {
	if got := config.UnknownVariables([]string{"GEMELLO_HUB=a", "GEMELLO_HUBB=b", "HOME=/"}); !reflect.DeepEqual(got, []string{"GEMELLO_HUBB"}) {
		t.Errorf("unknown %v", got)
	}
}

func FuzzConfigFile(f *testing.F) {
	f.Add("hub: a\nlog: {kafka: [a]}\n")
	f.Add("pipelines: [{name: a, query: &q x}, {name: b, query: *q}]\n")
	f.Add("a: &a [*a]\n")
	f.Add("&x hub: *x")
	f.Fuzz(func(t *testing.T, text string) {
		root, err := config.ParseYAML("f", []byte(text))
		if err != nil || root == nil {
			return
		}
		c := config.Default()
		c.Origin = make(map[string]string)
		if err := config.DecodeNode("f", "", root, reflect.ValueOf(c).Elem(), c.Origin); err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("error of two lines: %q", err)
			}
			return
		}
		if c.Validate() != nil {
			return
		}
		var out bytes.Buffer
		if err := c.Print(&out); err != nil {
			t.Fatal(err)
		}
	})
}
