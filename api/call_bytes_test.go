package api

import (
	"testing"
	"time"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, historyCall, reportRequest{History: &FiguresRequest{Names: []string{"lag"}, Step: time.Second}},
		`{"history":{"Names":["lag"],"Since":"0001-01-01T00:00:00Z","Step":1000000000}}`)
	calltest.Pin(t, latestCall, reportRequest{Latest: []string{"lag"}}, `{"latest":["lag"]}`)
	calltest.Pin(t, refusalsCall, reportRequest{Refusals: &refusalsRequest{Device: "a&b", Limit: 5}},
		`{"refusals":{"device":"a&b","limit":5}}`)
	calltest.Pin(t, poolsCall, reportRequest{Pools: true}, `{"pools":true}`)
}
