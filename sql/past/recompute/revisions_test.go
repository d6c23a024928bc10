package recompute

import (
	"testing"

	"github.com/gemello/gemello/windows/remark"
)

func TestARepairReportsARevisionWithoutALabel(t *testing.T) {
	r, body := newRig(t), late("a", 0.5).body()
	r.write("changes", hour(0.5), []byte("a"), body, nil)
	r.write("changes", hour(0.6), []byte("a"), body, map[string]string{"kind": "update", "rev": "1"})
	d := define("SELECT SUM(v) AS v FROM changes TIMESTAMP BY at GROUP BY TumblingWindow(hour, 1)")
	counts := r.expect(d, requested(1, 1), "+1 ~0 -0 =0").Remarks.Counts
	if len(counts) != 1 || counts[0].Kind != remark.PresumedRevision {
		t.Errorf("got the remarks %+v", counts)
	}
}
