package sql

import (
	"fmt"
	"strings"
	"testing"
)

func TestDeduplicateIsPlacedOrRefused(t *testing.T) {
	const within = " WITHIN Duration(minute, 1) "
	const local, across = " DEDUPLICATE BY deviceId, seq" + within, " DEDUPLICATE BY IoTHub.MessageId" + within
	const on = "ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 0 AND 1"
	doubling := "WITH s0 AS (SELECT v FROM devices" + across + ")"
	for i := range 40 {
		doubling += fmt.Sprintf(", s%d AS (SELECT v + v AS v FROM s%d)", i+1, i)
	}
	sites := Options{References: []string{"sites"}}
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{"SELECT deduplicate.within FROM devices deduplicate", Options{}, "shuffles: false"},
		{"SELECT v FROM devices" + local + "TIMESTAMP BY t", Options{}, "shuffles: false"},
		{"SELECT v FROM devices" + across, Options{}, "shuffles: true"},
		{"SELECT v FROM devices" + across, Options{SinglePartition: true}, "shuffles: false"},
		{"SELECT v FROM t" + local, Options{Regroup: true}, "shuffles: true"},
		{"SELECT a.v FROM devices a" + local + "JOIN devices b" + local + on, Options{}, "shuffles: false"},
		{"SELECT a.v FROM devices a JOIN devices b DEDUPLICATE BY b.deviceId, b.seq" + within + on, Options{}, "shuffles: true"},
		{"SELECT s.name FROM devices d" + across + "JOIN sites s ON s.id = d.site", sites, "shuffles: true"},
		{doubling + " SELECT v FROM s40", Options{}, "shuffles: true"},
		{"SELECT v FROM devices DEDUPLICATE BY seq", Options{}, "WITHIN and a duration"},
		{"SELECT v FROM devices DEDUPLICATE BY seq WITHIN Duration(second, 0)", Options{}, "zero or negative"},
		{"SELECT v FROM devices TIMESTAMP BY t DEDUPLICATE BY System.Timestamp()" + within, Options{}, "use t instead"},
		{"SELECT v FROM (SELECT v, System.Timestamp() AS w FROM devices TIMESTAMP BY t) s DEDUPLICATE BY w" + within, Options{}, "use t instead"},
		{"SELECT v FROM devices DEDUPLICATE BY COUNT(*)" + within, Options{}, "COUNT"},
		{"SELECT v FROM devices DEDUPLICATE BY LAG(v) OVER (LIMIT DURATION(hour, 1))" + within, Options{}, "LAG"},
		{"SELECT v FROM devices DEDUPLICATE BY e.ArrayValue" + within + "CROSS APPLY GetArrayElements(l) e", Options{}, "comes before APPLY"},
		{"SELECT v FROM (SELECT * FROM devices" + local + ") s" + local, Options{}, "already has"},
		{"SELECT v FROM (SELECT * FROM a UNION SELECT * FROM b) s" + local, Options{}, "move DEDUPLICATE BY"},
		{"SELECT SUM(n) FROM (SELECT COUNT(*) AS n FROM a GROUP BY TumblingWindow(hour, 1)) s DEDUPLICATE BY n" + within + "GROUP BY TumblingWindow(day, 1)", Options{}, "move DEDUPLICATE BY"},
		{"SELECT s.name FROM devices d JOIN sites s" + local + "ON s.id = d.site", sites, "has no arrival time"},
	} {
		queries, err := Compile(c.text, c.o)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint("shuffles: ", queries[0].Shuffles())
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%.200s: got %s, want %s", c.text, got, c.want)
		}
	}
}
