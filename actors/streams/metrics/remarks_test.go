package metrics

import (
	"testing"
	"time"

	"github.com/gemello/gemello/windows/remark"
)

func TestTheGaugeOfARemarkEndsWithTheRemark(t *testing.T) {
	for _, c := range []struct {
		name   string
		then   func(*Metrics, AffectedSeries)
		exists bool
	}{
		{name: "lasts", then: func(*Metrics, AffectedSeries) {}, exists: true},
		{name: "expired", then: func(m *Metrics, set AffectedSeries) { m.ObserveRemarks("s", 0, nil, set) }},
		{name: "moved", then: func(m *Metrics, _ AffectedSeries) { m.Leave(0) }},
		{name: "deleted", then: func(m *Metrics, _ AffectedSeries) { m.Forget("p") }},
	} {
		m := New(nil, time.Now)
		set := m.ObserveRemarks("s", 0, map[string]remark.Tally{"p": {Counts: []remark.Count{{Kind: remark.Late, N: 1}}}}, nil)

		c.then(m, set)
		if exists := m.affected.DeleteLabelValues("p", "0", "s", "late"); exists != c.exists {
			t.Errorf("%s: the series exists: %t", c.name, exists)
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
