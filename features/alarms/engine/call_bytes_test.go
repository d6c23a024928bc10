package engine

import (
	"testing"
	"time"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, ownerCall, request{Op: opMute, Rule: "r", Key: "k", By: "u", Note: "n", For: time.Second},
		`{"alarms":"mute","rule":"r","key":"k","by":"u","note":"n","for":1000000000}`)
	calltest.Pin(t, ownerCall, request{Op: opList, Group: "tags.a > 1"}.toWire(),
		`{"alarms":"group-list","group":"tags.a \u003e 1"}`)
}
