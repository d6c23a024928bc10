package amqp

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Names of the properties of calls and their answers.
const (
	methodName   = "IoThub-methodname"
	methodStatus = "IoThub-status"
)

// Method implements ingest.Session.
func (d *deviceSession) Method(rid, name string, payload []byte) bool {
	q := d.queue(methods)
	if q == nil {
		return false
	}
	if len(payload) == 0 {
		payload = []byte("null") // Node takes an empty request for a broken one
	}
	m := codec.Message{ApplicationProperties: codec.Map{{Key: methodName, Value: name}}, Data: [][]byte{payload}}
	m.Properties.CorrelationID = correlationOf(rid)
	return q.Send(peer.Message{Payload: m.Append(nil), Settled: true})
}

// takeMethodAnswer hands the answer of a device to whoever called.
func (d *deviceSession) takeMethodAnswer(del peer.Delivery) {
	m, err := codec.ReadMessage(slices.Clone(del.Payload))
	if err != nil {
		del.Settle(codec.State{Outcome: codec.Rejected, Error: peer.Errorf(peer.Decode, "%v", err)})
		return
	}
	del.Settle(accepted)
	status, ok := codec.Integer(m.ApplicationProperties.Get(methodStatus))
	body := m.Body()
	if !ok || int64(int32(status)) != status {
		status, body = 0, []byte("?") // the caller learns that the answer is unfit
	}
	d.link.MethodResponse(ridOf(m.Properties.CorrelationID), int(status), body)
}

// correlationOf packs the id of a call into a UUID: the SDKs for C, Java and .NET answer to no other.
func correlationOf(rid string) (u codec.UUID) {
	copy(u[:], rid)
	return u
}

// ridOf undoes correlationOf, for a UUID that comes back as such or as text. Anything else is the id
// of no call.
func ridOf(correlation any) string {
	b, err := hex.DecodeString(strings.ReplaceAll(idText(correlation), "-", ""))
	if err != nil || len(b) != len(codec.UUID{}) {
		return ""
	}
	return strings.TrimRight(string(b), "\x00")
}
