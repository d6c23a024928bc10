package server

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, cancelCall, request{Session: 7}, `{"cancelPostgresSession":7}`)
}
