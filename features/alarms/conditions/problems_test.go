package conditions

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

func TestADroppedBacklogIsReportedForADay(t *testing.T) {
	t.Parallel()
	r := newRig(t, alarm.Rule{When: "t > 8", TimestampBy: "ts"})
	r.expect("a", `{"t":4,"ts":"2025-01-03T00:00:00Z"}`, "")
	r.expect("a", `{"t":12,"ts":"2025-01-01T00:00:00Z"}`, "")
	for days, want := range []bool{true, true, false} {
		lines := r.LastingRemarks("r0", r.record.Arrival+windows.Tick(days)*windows.Day)
		if strings.Contains(strings.Join(lines, "\n"), "no rule can wait that long") != want {
			t.Errorf("after %d days, the warnings are %q", days, lines)
		}
	}
}
