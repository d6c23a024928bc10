package dashfile

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/dashboards/definition"
)

func TestAResourceHasNoDefaults(t *testing.T) {
	const text = "name: d\npanels:\n  - id: alarms-3\n    kind: alarms\n  - kind: alarms\n  - kind: alarms\n  - kind: alarms\n"
	d, err := Parse("d.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if got := Describe(d).YAML; got != text {
		t.Errorf("the file has become\n%s", got)
	}
}

// A file is written from the JSON names, and read by the YAML names.
func TestEverySettingHasAKeyInTheFile(t *testing.T) {
	for _, part := range []any{definition.Dashboard{}, definition.Variable{}, definition.Panel{}, definition.Axis{}, definition.Threshold{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(part)) {
			if key, _, _ := strings.Cut(f.Tag.Get("json"), ","); !f.Anonymous && (len(key) < 2 || key != f.Tag.Get("yaml")) {
				t.Errorf("%T.%s is not exported", part, f.Name)
			}
		}
	}
}

func TestWhatAPanelReads(t *testing.T) {
	const postgres = "kind: table, dialect: postgres, sql: "
	for panel, want := range map[string]string{
		`kind: alarms, rule: hot`:              "hot.:0",
		`kind: control, device: a, field: fan`: "devices.fan:0",
		`kind: table, devices: "SELECT TOP 1 latest.a, latest.$unfit, tags.x FROM devices\nWHERE latest.b.c = @v ORDER BY latest.d"`: "devices.b:2 devices.a:1 devices.d:2",
		`kind: table, sql: "SELECT deviceId, AVG(t) AS m FROM devices\nWHERE site = @v GROUP BY deviceId ORDER BY m"`:                "devices.:1 devices.t:1 devices.site:2",
		`kind: table, sql: "SELECT MAX(m) AS n FROM (SELECT a, AVG(t) AS m FROM hourly GROUP BY a) AS s"`:                            "hourly.:1 hourly.t:1 hourly.a:1",
		`kind: table, sql: "SELECT latest.t, tags.site FROM twins"`:                                                                  "devices.t:1",
		postgres + `"SELECT latest_air_temp, site FROM twins"`:                                                                       "devices.air_temp:1",
		postgres + `"SELECT time_bucket(@bucket * interval '1 second', time), avg(t) FROM hourly GROUP BY 1"`:                        "hourly.:1 hourly.t:1",
		postgres + `"SELECT * FROM devices WHERE t > 1"`:                                                                             "devices.:1 devices.t:1",
		`kind: table, sql: "SELECT deviceId FROM twins WHERE deviceId NOT IN (SELECT deviceId FROM devices WHERE t > 1)"`:            "devices.:1 devices.t:1",
		postgres + `"SELECT w.site, avg(d.t) FROM devices d JOIN twins w ON d.deviceId = w.deviceId GROUP BY 1"`:                     "devices.:1 devices.t:1",
		postgres + `"SELECT site, avg(t) FROM devices GROUP BY 1"`:                                                                   "devices.:1 devices.site:1 devices.t:1",
	} {
		d, err := Parse("d.yaml", []byte("variables: [{name: v}]\npanels: [{title: P, "+panel+"}]"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, l := range Describe(d).Uses().Reads {
			if l.Part == `panel "P"` && strings.HasPrefix(l.Key, "panels[0].") {
				got = append(got, fmt.Sprintf("%s.%s:%d", l.Name, l.Field, l.Line))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s reads %s, want %s", panel, got, want)
		}
	}
}
