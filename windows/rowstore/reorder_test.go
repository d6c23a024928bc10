package rowstore

import (
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

func TestLookingAtWaitingRowsKeepsTheCurrentRow(t *testing.T) {
	r := NewReorder(stage.Storage{})
	r.PoolRecords()
	for i, name := range []string{"current", "waiting"} {
		record := windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: name}}})
		r.Add(0, &stage.Row{Time: windows.Tick(i), Values: []windows.Value{record}})
	}
	_, row := r.Next(Never)
	r.Each(func(int, *stage.Row) bool { return true })
	if got := row.Values[0].Record().Fields[0].Name; got != "current" {
		t.Errorf("the current row has the field %q", got)
	}
}
