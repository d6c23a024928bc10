package trial

import (
	"strings"
	"testing"
)

func TestWhyOfSessionsAndOtherWindows(t *testing.T) {
	const session, ends = "SessionWindow(second, 5, 60)", `"ends":"2000-01-01T00:00:`
	const list = "Windows(Window('short', Tumbling(second, 2)), Window('long', Tumbling(second, 10)))"
	for _, c := range []struct{ window, row, want string }{
		{session, `{"d":"a",` + ends + `09Z"}`, `the session of the group "a" from 2000-01-01T00:00:01.0000000Z to 2000-01-01T00:00:09.0000000Z contains record 1, 2; record 3 does not match`},
		{session, `{"d":"a",` + ends + `06Z"}`, `no session of the group "a" ends at 2000-01-01T00:00:06.0000000Z; the session`},
		{session, `{"d":"a"}`, "00:00:25.0000000Z contains record 4"},
		{session, `{"d":"b"}`, `there is no session of the group "b"`},
		{"SlidingWindow(second, 5)", `{"d":"a",` + ends + `04Z"}`, "contains record 1, 2 of s"},
		{"SlidingWindow(second, 5)", `{"d":"a",` + ends + `05Z"}`, "no record enters or leaves"},
		{list, `{"d":"a","Id":"long",` + ends + `10Z"}`, "contains record 1, 2 of s"},
		{list, `{"d":"a","Id":"short",` + ends + `04Z"}`, "contains record 2 of s"},
		{list, `{"d":"a",` + ends + `04Z"}`, ""},
		{"TumblingWindow(day, 1, 'Europe/Rome')", `{"d":"a","ends":"2000-01-01T23:00:00Z"}`, "contains record 1, 2, 4 of s"},
		{"TumblingWindow(day, 1, 'Europe/Rome')", `{"d":"a","ends":"2000-01-02T00:00:00Z"}`, "no window ends at"},
	} {
		r, err := Run(Options{
			Definition: definition("SELECT d, System.Window().Id, SUM(v) AS total, System.Timestamp() AS ends INTO o FROM s TIMESTAMP BY t WHERE v < 100 GROUP BY d, " + c.window),
			Inputs: map[string][]Record{"s": records(
				`{"d":"a","v":1,"t":"2000-01-01T00:00:01Z"}`,
				`{"d":"a","v":2,"t":"2000-01-01T00:00:04Z"}`,
				`{"d":"a","v":100,"t":"2000-01-01T00:00:08Z"}`,
				`{"d":"a","v":3,"t":"2000-01-01T00:00:20Z"}`,
			)},
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Why("o", []byte(c.row)); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s, %s:\ngot  %s\nwant %s", c.window, c.row, got, c.want)
		}
	}
}
