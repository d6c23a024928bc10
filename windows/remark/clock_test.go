package remark

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

func TestARuleIsOnlyAdvisedAToleranceThatItAccepts(t *testing.T) {
	t.Parallel()
	limit := windows.Tick(alarm.MaxOutOfOrder.Milliseconds()) * windows.Millisecond
	for span, want := range map[windows.Tick]string{limit: "raise --out-of-order", limit + 1: "correct its clock"} {
		c := Count{Kind: OutOfOrder, N: 1, Span: span}
		if got := c.line(Remedies{rule: true}); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
