package archive

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, markerCall, markerRequest{Archive: true}, `{"archive":true}`)
}
