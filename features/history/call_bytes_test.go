package history

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, markerCall, markerRequest{Marker: true}, `{"historyMarker":true}`)
	calltest.Pin(t, reportCall, request{History: true}, `{"history":true}`)
	calltest.Pin(t, reportCall, request{History: true, Flush: &flushRequest{ID: "f", Undo: "i"}},
		`{"history":true,"flush":{"id":"f","merge":false,"undo":"i"}}`)
	calltest.Pin(t, reportCall, request{History: true, Flush: &flushRequest{ID: "f", GiveUp: &lostFile{Source: "s", Name: "n"}}},
		`{"history":true,"flush":{"id":"f","merge":false,"giveUp":{"source":"s","name":"n"}}}`)
}
