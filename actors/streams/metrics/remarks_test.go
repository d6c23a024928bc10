package metrics

import (
	"testing"
	"time"

	"github.com/gemello/gemello/windows/remark"
)

func TestTheGaugeOfARemarkEndsWithTheRemark(t *testing.T) {
	for name, end := range map[string]func(*Metrics, AffectedSeries){
		"lasts":   func(*Metrics, AffectedSeries) {},
		"expired": func(m *Metrics, set AffectedSeries) { m.ObserveRemarks("s", 0, nil, set) },
		"moved":   func(m *Metrics, _ AffectedSeries) { m.Leave(0) },
		"deleted": func(m *Metrics, _ AffectedSeries) { m.Forget("p") },
	} {
		m := New(nil, time.Now)
		end(m, m.ObserveRemarks("s", 0, map[string]remark.Tally{"p": {Counts: []remark.Count{{Kind: remark.Late, N: 1}}}}, nil))
		if exists := m.affected.DeleteLabelValues("p", "0", "s", "late"); exists != (name == "lasts") {
			t.Errorf("%s: the series exists: %t", name, exists)
		}
	}
}

func TestAnActorsExceptionsKeepTheirReleasedKind(t *testing.T) {
	tally := remark.Tally{Counts: []remark.Count{{Kind: remark.ActorFailed, N: 1}}}
	set := New(nil, time.Now).ObserveRemarks("s", 0, map[string]remark.Tally{"p": tally}, nil)
	if len(set) != 1 || !set[[4]string{"p", "0", "s", "failed"}] {
		t.Errorf("the series are %v", set)
	}
}
