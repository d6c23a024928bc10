package pastquery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

func TestAQueryNamesTheSeriesThatItMixes(t *testing.T) {
	t.Parallel()
	const start, rounds = 1_767_225_600_000, 2000

	var rows rowfile.Buffer
	var offset int64
	add := func(device, topic, body string) {
		offset++
		rows.Add(&history.Row{Key: []byte(device), Time: start + offset, Offset: offset, Properties: fmt.Appendf(nil, `{"topic":%q}`, topic), Body: []byte(body)})
	}
	for i := range rounds {
		add("plug", "tele/plug/STATE", fmt.Sprintf(`{"wh":%d}`, i%7))
		add("plug", "stat/plug/RESULT", fmt.Sprintf(`{"wh":%d}`, i%5+10))
		add("relay", "relay/switch:0", fmt.Sprintf(`{"id":0,"wh":%d}`, 9000+i))
		add("relay", "relay/switch:1", fmt.Sprintf(`{"id":1,"wh":%d}`, i))
	}
	add("nas", "telegraf", `[{"path":"/data","used":97},{"path":"/","used":20}]`)

	reader := &files{}
	reader.add(t, &rows, new(shred.Registry), false)

	const topics = `wh on "relay/switch:0" and on "relay/switch:1"`
	for text, want := range map[string]string{
		"SELECT deviceId, MAX(wh) FROM devices GROUP BY deviceId":                                          topics,
		"SELECT INCREASE(wh) FROM devices GROUP BY deviceId, TumblingWindow(day, 1) HOLD Duration(day, 1)": topics,
		"SELECT MAX(x) FROM (SELECT wh AS x FROM devices) s":                                               topics,
		"SELECT MAX(used) FROM devices":                                                                    `used for path "/data" and "/"`,

		"SELECT MAX(wh) FROM devices WHERE deviceId = 'plug'":                                      "",
		"SELECT MAX(wh) FROM devices WHERE id = 1":                                                 "",
		"SELECT MAX(wh) FROM devices GROUP BY deviceId, id":                                        "",
		"SELECT MAX(wh) FROM devices GROUP BY GetMetadataPropertyValue(devices, '[User].[topic]')": "",
		"SELECT MAX(used) FROM devices GROUP BY path":                                              "",
	} {
		q, err := past.Compile(text, past.CompileOptions{})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		for _, reader.ignoresColumns = range []bool{false, true} {
			got := strings.Join(answer(t, q, past.Options{Reader: reader, From: start, To: start + 24*3600_000}), "\n")
			if strings.Contains(got, "two series") != (want != "") || !strings.Contains(got, want) {
				t.Errorf("%s, without columns: %t: the answer is %s", text, reader.ignoresColumns, got)
			}
		}
	}

	q, _ := past.Compile("SELECT MAX(wh) FROM devices", past.CompileOptions{})
	reader.ignoresColumns = false
	reader.single.Store(0)
	answer(t, q, past.Options{Reader: reader, From: start, To: start + 24*3600_000})
	if n := reader.single.Load(); n > 100 {
		t.Errorf("the check has taken %d rows out of the vector loops", n)
	}
}
