package query

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

func sender(id, message string) *Twin {
	doc := &device.Document{Twin: device.NewTwin()}
	doc.Identity.DeviceID = id
	values, _ := new(latest.Merger).Merge(nil, 1, []byte(message), 1)
	return &Twin{Document: doc, Latest: values}
}

// sentQuery returns a query as another node receives it.
func sentQuery(t *testing.T, text string) *Query {
	t.Helper()
	q, err := Parse(text)
	if err == nil {
		err = q.UnmarshalBinary([]byte(q.String()))
	}
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return q
}

func TestQueriesReadLatestValues(t *testing.T) {
	d := sender("d", `{"t":31,"u":1,"gps":{"lat":4},"a.b":[1,{"x":2}],"in-1":5,"n":9007199254740993,"z":null}`)
	for _, condition := range []string{
		"latest.t > 30", "LATEST.gps.lat = 4", "devices.latest.t = 31", "latest.[[a.b]][1].x = 2", "latest['a.b'][0] = 1", "latest.in-1 = 5",
		"latest.t-latest.u = 30", "latest.t-1 = 30", "IS_OBJECT(latest.gps)", "IS_NULL(latest.z)", "IS_DEFINED(latest)",
		"NOT IS_DEFINED(latest.T)", "NOT IS_DEFINED(latest.t.x)", "NOT IS_DEFINED(latest[0])", "NOT IS_DEFINED(latest.gps[0])",
	} {
		q := sentQuery(t, "SELECT * FROM devices WHERE "+condition)
		if !q.Match(d) || !q.ReadsLatest() || q.Reach() != nil {
			t.Errorf("%s: matches: %v, reads latest values: %v, reach: %v", condition, q.Match(d), q.ReadsLatest(), q.Reach())
		}
		if _, err := ParseTarget(condition); !errors.Is(err, device.ErrArgument) {
			t.Errorf("%s as a target condition: %v", condition, err)
		}
	}
	row := sentQuery(t, "SELECT latest.n, latest.gps, latest.missing FROM devices").Row(nil, d)
	if want := `{"n":9007199254740993,"gps":{"lat":4}}`; string(row) != want {
		t.Errorf("got %s, want %s", row, want)
	}
	for _, f := range d.Latest.Fields() {
		if path := "latest." + LatestPath(f.Names); !sentQuery(t, "SELECT * FROM devices WHERE IS_DEFINED("+path+")").Match(d) {
			t.Errorf("%s leads nowhere", path)
		}
	}
	if q, err := ParseTarget("tags.is-latest.x = 1 OR tags.latest = 1"); err != nil || len(q.Uses()) != 2 {
		t.Errorf("a condition on tags has changed its meaning: %v, %v", q, err)
	}
}

func TestSortKeysFollowOrderBy(t *testing.T) {
	fleet := []*Twin{
		sender("a", `{"v":10,"g":1}`), sender("b", `{"v":-2.5,"g":2}`), sender("c", `{"g":1}`), sender("d", `{"v":"x","g":2}`),
		sender("e", `{"v":"xy","g":1}`), sender("f", `{"v":null}`), sender("g", `{"v":true}`), sender("h", `{"v":9,"g":1}`),
	}
	for order, want := range map[string]string{
		"latest.v": "gbhadecf", "w DESC": "edahbgcf", "g DESC, latest.v ASC": "bdhaecgf", "ABS(latest.v - 9)": "habcdefg", "deviceId DESC": "hgfedcba",
	} {
		q := sentQuery(t, "SELECT TOP 9 latest.v AS w, latest.g FROM devices ORDER BY "+order)
		var keys []string
		for _, d := range fleet {
			keys = append(keys, string(q.AppendSortKey(nil, d))+d.Identity.DeviceID)
		}
		slices.Sort(keys)
		got := ""
		for _, key := range keys {
			got += key[len(key)-1:]
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", order, got, want)
		}
	}
	for _, order := range []string{"n DESC, g", "COUNT() DESC, latest.g"} {
		groups := sentQuery(t, "SELECT TOP 9 latest.g, COUNT() AS n FROM devices GROUP BY latest.g ORDER BY "+order).NewGroups()
		for _, d := range fleet {
			if err := groups.Add(d); err != nil {
				t.Fatal(err)
			}
		}
		got := ""
		for after, more := "", true; more; {
			after, more = groups.Rows(after, after != "", 1, func(row []byte) { got += string(row) })
		}
		if want := `{"g":1,"n":4}{"g":2,"n":2}{"n":2}`; got != want {
			t.Errorf("%s: got %s, want %s", order, got, want)
		}
	}
}

func TestLatestNumbersComeBeforeText(t *testing.T) {
	fleet := []*Twin{sender("9", `{"v":"none"}`), sender("10", `{"v":"100"}`), sender("a", `{"v":20}`), sender("b", `{"v":"9"}`), sender("c", `{}`), sender("d", `{"v":""}`)}
	for order, want := range map[string]string{"latest.v": "b a 10 d 9 c", "latest.v DESC": "10 a b 9 d c", "deviceId DESC": "d c b a 9 10"} {
		q := sentQuery(t, "SELECT TOP 9 deviceId FROM devices ORDER BY "+order)
		q.NumbersFirst = true
		if b, err := q.MarshalBinary(); err != nil || q.UnmarshalBinary(b) != nil {
			t.Fatalf("%s cannot be sent", q)
		}
		slices.SortFunc(fleet, func(a, b *Twin) int { return slices.Compare(q.AppendSortKey(nil, a), q.AppendSortKey(nil, b)) })
		var ids []string
		groups := sentQuery(t, "SELECT MIN(latest.v) AS lo, MAX(latest.v) AS hi, AVG(latest.v) AS mean FROM devices").NewGroups()
		for _, d := range fleet {
			ids = append(ids, d.Identity.DeviceID)
			if err := groups.Add(d); err != nil {
				t.Fatal(err)
			}
		}
		if got := strings.Join(ids, " "); got != want {
			t.Errorf("%s: got %s, want %s", order, got, want)
		}
		groups.Rows("", false, 1, func(row []byte) {
			if want := `{"lo":"9","hi":"100","mean":43}`; string(row) != want {
				t.Errorf("got %s, want %s", row, want)
			}
		})
	}
}

func TestLongIDsInStringsKeepTheirOrder(t *testing.T) {
	q := sentQuery(t, "SELECT TOP 9 deviceId FROM devices ORDER BY latest.sim")
	q.NumbersFirst = true
	low, high := sender("b", `{"sim":"8939100000000000001"}`), sender("a", `{"sim":"8939100000000000002"}`)
	if slices.Compare(q.AppendSortKey(nil, low), q.AppendSortKey(nil, high)) >= 0 {
		t.Error("the last digit does not decide the order")
	}
}

func TestOrderByErrors(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT * FROM devices ORDER BY latest.t":                                     "requires TOP",
		"SELECT TOP 1 * FROM devices.jobs ORDER BY status":                            "devices.jobs",
		"SELECT TOP 1 deviceId FROM devices ORDER BY 1":                               "column number",
		"SELECT TOP 1 deviceId FROM devices ORDER BY temperature":                     "starts with latest",
		"SELECT TOP 1 deviceId FROM devices ORDER BY MAX(latest.t)":                   "must also be a column",
		"SELECT TOP 1 COUNT() FROM devices GROUP BY status ORDER BY latest.t":         "only by its columns",
		"SELECT TOP 1 * FROM devices ORDER BY status" + strings.Repeat(", status", 8): "more than 8",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
