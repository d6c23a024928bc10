package store

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, countsCall, countsRequest{Rules: true}, `{"sensorRules":true}`)
}
