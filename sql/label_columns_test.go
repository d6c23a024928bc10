package sql

import (
	"fmt"
	"testing"
)

func TestOnlyAQueryOverAPastTopicReadsTheStateOfRows(t *testing.T) {
	for _, c := range []struct {
		text    string
		options Options
		want    bool
	}{
		{text: "SELECT $state FROM bills", options: Options{Finite: true}, want: true},
		{text: "SELECT n FROM bills b WHERE b.$STATE = 'final'", options: Options{Finite: true}, want: true},
		{text: "SELECT * FROM bills", options: Options{Finite: true}},
		{text: "SELECT part.$state FROM bills", options: Options{Finite: true}},
		{text: "SELECT $state FROM devices", options: Options{Finite: true}},
		{text: "SELECT $state FROM bills"},
	} {
		queries, err := Compile(c.text, c.options)
		if err != nil {
			t.Errorf("%s: %v", c.text, err)
		} else if got := Leaves(queries)[0].ReadsLabel(); got != c.want {
			t.Errorf("%s reads the state: %t", c.text, got)
		}
	}
}

func TestWantedValuesAreThoseThatEveryUseOfATopicRequires(t *testing.T) {
	const all = "[] false"
	for text, want := range map[string]string{
		"SELECT n FROM bills":                                                                 all,
		"SELECT n FROM bills WHERE METER = 'a'":                                               "[a] true",
		"SELECT n FROM bills WHERE meter IN ('b', 'a') AND n > 1":                             "[a b] true",
		"SELECT n FROM bills WHERE meter = 'b' OR meter = 'a'":                                "[a b] true",
		"SELECT n FROM bills WHERE meter = 'a' OR n > 1":                                      all,
		"SELECT n FROM bills WHERE NOT meter = 'a'":                                           all,
		"SELECT n FROM bills WHERE site = 'a'":                                                all,
		"SELECT n FROM bills WHERE meter.site = 'a'":                                          all,
		"SELECT n FROM bills WHERE meter = 'a' UNION SELECT n FROM bills":                     all,
		"SELECT n FROM bills WHERE meter = 'a' UNION SELECT n FROM bills WHERE meter = 'b'":   "[a b] true",
		"SELECT n FROM bills WHERE meter = 'a' UNION SELECT n FROM other":                     "[a] true",
		"WITH m AS (SELECT meter AS id FROM bills) SELECT id FROM m WHERE id = 'a'":           "[a] true",
		"WITH m AS (SELECT site AS meter FROM bills) SELECT meter FROM m WHERE meter = 'a'":   all,
		"WITH m AS (SELECT MAX(meter) AS meter FROM bills) SELECT * FROM m WHERE meter = 'a'": all,
	} {
		queries, err := Compile(text, Options{Finite: true})
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := fmt.Sprint(WantedValues(queries, "bills", "meter")); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
