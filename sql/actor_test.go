package sql

import (
	"strings"
	"testing"
)

func actorOptions() Options {
	return Options{Functions: map[string]string{"f": "function onMessage() {}", "g": "function onMessage() {}"}, References: []string{"sites"}}
}

func TestWhereActorsRun(t *testing.T) {
	const f = "actor.f(devices PARTITION BY deviceId)"
	for query, want := range map[string]string{
		"SELECT * FROM " + f: "at-once",
		"SELECT a.n FROM " + f + " a JOIN sites s ON a.site = s.id":                                                                  "at-once",
		"SELECT * FROM actor.f(devices d TIMESTAMP BY d.t PARTITION BY sensor, d.deviceId)":                                          "actor",
		"SELECT * FROM actor.f((SELECT deviceId, v FROM devices UNION SELECT deviceId, w AS v FROM devices) PARTITION BY deviceId)":  "at-once",
		"SELECT * FROM actor.f(topic PARTITION BY deviceId)":                                                                         "shuffle actor",
		"WITH s AS (SELECT *, $twin.tags.site AS site FROM devices) SELECT * FROM actor.f(s PARTITION BY site)":                      "shuffle actor",
		"WITH s AS (SELECT *, $twin.tags.site AS site FROM devices) SELECT * FROM actor.f(s PARTITION BY deviceId)":                  "at-once",
		"SELECT * FROM actor.g(" + f + " PARTITION BY deviceId)":                                                                     "at-once shuffle actor",
		"SELECT deviceId, COUNT(*) FROM " + f + " GROUP BY deviceId, Tumbling(hour, 1)":                                              "at-once shuffle state state",
		"SELECT LAG(n) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) FROM " + f:                                               "at-once shuffle state",
		"SELECT * FROM actor.f((SELECT deviceId, AVG(v) v FROM devices GROUP BY deviceId, Tumbling(hour, 1)) PARTITION BY deviceId)": "state actor",
	} {
		for _, single := range []bool{false, true} {
			o := actorOptions()
			o.SinglePartition = single
			queries, err := Compile(query, o)
			if err != nil {
				t.Fatal(query, err)
			}
			var got []string
			for _, n := range queries[0].Nodes() {
				if n.Exchange || n.TwoStages {
					got = append(got, "shuffle")
				}
				if a := n.Actor(); a != nil {
					got = append(got, map[bool]string{true: "at-once", false: "actor"}[a.Immediate])
				} else if n.Operator != nil || n.Window != nil {
					got = append(got, "state")
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s: got %v, want %s", query, got, want)
			}
		}
	}
}

func TestMistakesWithActors(t *testing.T) {
	const valid = "SELECT * FROM actor.f(s PARTITION BY k)"
	for _, c := range []struct {
		query, want string
		finite      bool
	}{
		{query: "SELECT * FROM actor.f(devices)", want: "PARTITION BY and the key"},
		{query: "SELECT * FROM actor.f(devices WHERE v > 1)", want: "move it into a WITH step"},
		{query: "SELECT * FROM actor.h(s PARTITION BY k)", want: "actor.h is not defined"},
		{query: "SELECT $twin.tags.site FROM actor.f(devices PARTITION BY deviceId)", want: "no twin"},
		{query: valid + " TIMESTAMP BY t", want: "TIMESTAMP BY"},
		{query: valid + " " + valid, want: "used twice"},
		{query: valid, finite: true, want: "only in pipelines"},
	} {
		o := actorOptions()
		o.Finite = c.finite
		if _, err := Compile(c.query, o); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.query, err, c.want)
		}
	}
}
