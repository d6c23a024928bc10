package delivery

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, reportCall, reportRequest{Sinks: []string{"a", "b"}}, `{"sinks":["a","b"]}`)
}
