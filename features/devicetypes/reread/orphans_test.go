package reread

import (
	"fmt"
	"testing"
)

func TestQueriesWarnOfDeletedDevicesAfterAReread(t *testing.T) {
	for change, before := range map[string][2]string{
		"rename":     {"old: number", "{select: {old: raw / 10.0}}"},
		"correction": {number, "{select: {t: raw}}"},
	} {
		t.Run(change, func(t *testing.T) {
			r := newRig(t)
			r.unnamed = true
			r.apply(before[0], before[1])
			r.send("a", `{"raw":100}`).Time = created - 1
			r.send("a", `{"raw":200}`).Key = []byte("deleted")
			r.send("a", `{"door":1}`).Key = []byte("unrelated")
			last := r.send("a", `{"raw":300}`).Time
			r.apply(number, tenths)
			r.reread(`{}`, `"state":"done"`)
			r.want(fmt.Sprint(r.warns(0, "a"), r.warns(0, "deleted"), r.warns(0, "unrelated"), r.warns(last)), "true true false false")
			r.apply(before[0], before[1])
			r.reread(`{}`, `"state":"done"`)
			r.want(r.warns(0), "false")
		})
	}
}
