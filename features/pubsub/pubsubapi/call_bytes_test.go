package pubsubapi

import (
	"testing"

	"github.com/gemello/gemello/internal/nodecall/calltest"
)

func TestCallsKeepTheirReleasedBytes(t *testing.T) {
	calltest.Pin(t, clientsCall, reportRequest{Query: &clientQuery{Search: "s", Limit: 1}},
		`{"mqttClients":{"search":"s","who":{"Kind":0,"Name":""},"after":"","limit":1}}`)
	calltest.Pin(t, groupClientsCall, reportRequest{GroupQuery: &clientQuery{Group: &groupQuery{Condition: "tags.a > 1", User: "u"}}},
		`{"mqttGroupClients":{"search":"","who":{"Kind":0,"Name":""},"after":"","limit":0,"group":{"condition":"tags.a > 1","user":"u"}}}`)
}
