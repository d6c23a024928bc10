package pipelines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

func TestAPipelineNamesTheSeriesThatItMixes(t *testing.T) {
	t.Parallel()
	const now = 20_000 * windows.Day
	const hourly = "SELECT %s AS v INTO o FROM devices %s GROUP BY deviceId, TumblingWindow(hour, 1) %s"
	want := map[string]string{
		fmt.Sprintf(hourly, "INCREASE(wh)", "", "HOLD Duration(hour, 1)"):    `wh on "r/0" and on "r/1"`,
		fmt.Sprintf(hourly, "MAX(wh)", "", ""):                               `wh on "r/0" and on "r/1"`,
		fmt.Sprintf(hourly, "MAX(wh)", "WHERE model = 'a'", ""):              `wh on "r/0" and on "r/1"`,
		fmt.Sprintf(hourly, "MAX(wh)", "WHERE id = 0", ""):                   "",
		fmt.Sprintf(hourly, "MAX(wh)", "", ", id"):                           "",
		fmt.Sprintf(hourly, "MAX(used)", "", ""):                             `used for path "/data" and "/"`,
		fmt.Sprintf(hourly, "MAX(used)", "", ", path"):                       "",
		fmt.Sprintf(hourly, "MAX(wh)", "WHERE deviceId = 'another one'", ""): "",
	}

	var defs []Definition
	for query := range want {
		defs = append(defs, Definition{Name: fmt.Sprint("p", len(defs)), Query: query, Late: DefaultLate, Early: DefaultEarly})
	}
	core := New(Options{FromDevices: true, Partitions: 1, SinglePartition: true}, 0)
	if _, err := core.Switch(defs, 1, nil); err != nil {
		t.Fatal(err)
	}

	for i, m := range [][2]string{
		{"topic=r%2F0", `{"id":0,"model":"a","wh":2690}`},
		{"topic=r%2F1", `{"id":1,"model":"a","wh":2601}`},
		{"", `[{"path":"/data","used":97},{"path":"/","used":20}]`},
	} {
		headers := []partition.Header{{Key: device.HeaderBag, Value: []byte(m[0])}}
		if err := core.Apply(&partition.Record{Offset: int64(i), Arrival: now, Key: []byte("d"), Value: []byte(m[1]), Headers: headers}); err != nil {
			t.Fatal(err)
		}
	}

	for _, d := range defs {
		got := strings.Join(core.Remarks(now)[d.Name].Lines(""), "\n")
		if (got == "") != (want[d.Query] == "") || !strings.Contains(got, want[d.Query]) {
			t.Errorf("%s: the remarks are %q", d.Query, got)
		}
	}
}
