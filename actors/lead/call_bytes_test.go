package lead

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, leaseCall, request{Process: "p", Node: "n", Number: 2, Unfit: true, Offers: []string{"a"}, Holds: []string{"b"}},
		`{"lead":"p","node":"n","number":2,"unfit":true,"offers":["a"],"holds":["b"]}`)
}
