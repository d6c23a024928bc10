package historysim

import (
	"testing"
	"time"
)

func TestTheLedgerOfEditsFindsEachKindOfFault(t *testing.T) {
	var l editLedger
	stored := func(device string, time int64) row {
		e := l.add(device, time)
		l.acknowledge(e)
		return row{device: device, body: e.body(), arrival: time}
	}
	oldMessage, oldImport, other := stored(deletedDevice, 0), stored(deletedDevice, 5), stored(importedDevice, 5)
	began := l.tick()
	during := stored(deletedDevice, 0)
	l.deleted(began)
	newMessage, newImport := stored(deletedDevice, 0), stored(deletedDevice, 5)
	moved := newImport
	moved.arrival++
	for name, c := range map[string]struct {
		rows []row
		want [3]int // lost, doubled, wrong
	}{
		"right":                          {[]row{other, newMessage, newImport}, [3]int{}},
		"with a message of the meantime": {[]row{other, during, newMessage, newImport}, [3]int{}},
		"deleted too little":             {[]row{oldMessage, oldImport, other, newMessage, newImport}, [3]int{0, 0, 2}},
		"deleted too much":               {nil, [3]int{3, 0, 0}},
		"imported twice":                 {[]row{other, other, newMessage, newImport}, [3]int{0, 1, 0}},
		"under another date":             {[]row{other, newMessage, moved}, [3]int{1, 0, 1}},
	} {
		var v Verdict
		if l.checkRows(&v, name, l.tick(), c.rows); [3]int{v.Lost, v.Doubled, v.Wrong} != c.want {
			t.Errorf("%s: %s", name, &v)
		}
	}
	var v Verdict
	if l.checkLatest(&v, "", map[string]field{"n0": {value: "0"}, "n3": {value: "3"}, "n4": {value: "4"}, "n5": {value: "5"}}); v.WrongLatest != 2 {
		t.Errorf("of a deleted and an imported value, %d were found", v.WrongLatest)
	}
	typed, untyped := stored(typedDevice, 0), stored(typedDevice, 0)
	typed.readings = []reading{{Time: time.Unix(firstMeasured+6, 0), Values: struct{ Doubled int }{12}}}
	if l.checkReadings(&v, "", []row{typed, untyped, other}); v.Wrong != 1 {
		t.Errorf("of one message without its reading, %d were found", v.Wrong)
	}
}
