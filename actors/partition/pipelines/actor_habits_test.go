package pipelines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/partitiontest"
)

func TestOrdinaryJavaScriptWorksOrIsReported(t *testing.T) {
	const (
		byDevice = "devices PARTITION BY deviceId"
		hasTime  = "self.state.last = row; self.emit({v: +row.$time === self.now})"
		longKey  = "self.emit({v: self.key[1], same: row.id === self.key[1]})"
		inRome   = "self.emit({v: new Date(new Date(0).toLocaleString('en-US', {timeZone: 'Europe/Rome'})).getHours()})"
	)
	for name, c := range map[string]struct {
		source, code, row, said string
	}{
		"time":                {byDevice, hasTime, "{v:true}", ""},
		"time with an alias":  {"devices d PARTITION BY d.deviceId", hasTime, "{v:true}", ""},
		"time without copies": {"devices DEDUPLICATE BY deviceId, id WITHIN Duration(hour, 1) PARTITION BY deviceId", hasTime, "{v:true}", ""},
		"time from a step":    {"(SELECT *, $time FROM devices) PARTITION BY deviceId", hasTime, "{v:true}", ""},
		"step without time":   {"(SELECT * FROM devices) PARTITION BY deviceId", hasTime, "{v:false}", "does not select $time"},
		"zone":                {byDevice, inRome, "{v:1}", ""},
		"key":                 {byDevice + ", id", longKey, "{v:8939104000000000001,same:true}", ""},
		"global":              {byDevice, "self.emit({v: ++count})", "{v:1}", "global variable count"},
		"return":              {byDevice, "return {v: 1}", "", "1 call of the actor returned a value"},
		"exception":           {byDevice, "[].reduce(Math.max)", "", "1 call of the actor failed"},
	} {
		t.Run(name, func(t *testing.T) {
			defs := actorDefinition("SELECT * INTO o FROM actor.f("+c.source+")", "let count = 0; function onMessage(self, row) {"+c.code+"}")[1:]
			r := newRig(t, Options{FromDevices: true, Partitions: 1}, 0)
			queries, err := Compile(&defs[0], true)
			r.check(err)
			r.plans(defs, nil)
			r.message(1, "d", `{"id":8939104000000000001}`)
			said := fmt.Sprint(queries[0].Warnings, r.core.Remarks(partitiontest.Base)["p"].Lines(""))
			if !strings.Contains(said, c.said) || (c.said == "" && said != "[] []") {
				t.Errorf("the user is told %s", said)
			}
			if c.row != "" {
				r.wantRows(c.row)
			}
		})
	}
}
