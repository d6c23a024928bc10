package sql

import (
	"strings"
	"testing"
)

func TestRowKeyNamesTheGroupAndTheWindow(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT deviceId AS d, system.timestamp AS t, COUNT(*) AS n FROM devices GROUP BY deviceId, TumblingWindow(second, 10)": "d,t",
		"SELECT System.Timestamp() AS t, AVG(x) AS x FROM devices GROUP BY TumblingWindow(second, 10)":                          "t",
		"SELECT System.Timestamp() AS t, COUNT(*) AS n FROM devices GROUP BY room, TumblingWindow(second, 10)":                  "",
		"SELECT room, COUNT(*) AS n FROM devices GROUP BY room, TumblingWindow(second, 10)":                                     "",
		"SELECT * FROM devices": "",
	} {
		queries, err := Compile(text, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(queries[len(queries)-1].RowKey(), ","); got != want {
			t.Errorf("%s: key %q, want %q", text, got, want)
		}
	}
}
