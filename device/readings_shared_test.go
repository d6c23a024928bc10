package device

import (
	"slices"
	"testing"
)

func TestSharedMembersAreStoredOnce(t *testing.T) {
	t.Parallel()
	const complete = `[1,{"serial":"A1","q":3,"wh":1.0,"tariff":2},[],3,"meter"]
"the type meter: no object"
[2,{"serial":"A1","tariff":2},["wh"],2,"meter"]
`
	const stored = `{"shared":{"serial":"A1"},"fields":{"tariff":2},"type":"meter"}
[1,{"q":3,"wh":1.0},[],3]
"the type meter: no object"
[2,{},["wh"],2]
`
	shared := Readings(complete).Share()
	if string(shared) != stored {
		t.Fatalf("stored as\n%s", shared)
	}

	for _, r := range []Readings{shared, slices.Clone(shared).CorrectedFrom(shared), Readings(NoReadings).CorrectedFrom(shared).Original()} {
		var again Readings
		for one := range r.All() {
			again = again.AppendReading(one)
		}
		if _, isSingle := r.Single(); string(again) != complete || isSingle || r.Type() != "meter" {
			t.Errorf("%s is read as\n%s", r, again)
		}
	}
}
