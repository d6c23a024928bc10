package devicetypes

import (
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, reportCall, request{Type: "t", ETag: "e"}, `{"deviceType":"t","etag":"e"}`)
	calltest.Pin(t, clockCall, request{Type: noType, Clock: device.Ref{Device: "d"}},
		`{"deviceType":"-","etag":"","deviceClock":{"Device":"d","Module":""}}`)
}
