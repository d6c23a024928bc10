package actors_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestAnEditOfASessionsTimeoutWarnsOfMissingRows(t *testing.T) {
	t.Parallel()
	const warning = "may be missing or counted twice"
	r := newBillingRig(t, billing, 1)
	r.def.Query = strings.Replace(billing, "SessionWindow(minute, 5, 60)", "SessionWindow(second, 1, 3600)", 1)
	if c, err := r.node.Check(t.Context(), r.def); !strings.Contains(fmt.Sprint(c.Warnings), warning) {
		t.Errorf("the check says %+v, %v", c, err)
	}
	r.check(r.node.ApplyPipelines(t.Context(), device.Audit{}, r.def))
	s := r.awaitSwitch()
	if remarks := strings.Join(s.Remarks(), "\n"); !strings.Contains(remarks, warning) {
		t.Errorf("remarks: %s", remarks)
	}
}
