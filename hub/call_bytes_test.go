package hub

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, storageCall, storageRequest{FileStorage: true}, `{"fileStorage":true}`)
}
