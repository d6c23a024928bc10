package leader

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, leaderCall, call{Op: opStatus}, `{"repairs":"status"}`)
	calltest.Pin(t, leaderCall, call{Op: opCancel, Pipeline: "p"}, `{"repairs":"cancel","pipeline":"p"}`)
}
