package codec

import (
	"reflect"
	"testing"
)

func TestATransferKeepsNothingOfTheOneBefore(t *testing.T) {
	var d Decoder
	for _, want := range []*Transfer{
		{Handle: 3, DeliveryID: number(70000), DeliveryTag: []byte("t"), MessageFormat: FormatBatch, Settled: true, More: true, Aborted: true, Payload: []byte("a")},
		{Payload: []byte("b")},
	} {
		if got, err := d.ReadBody(want.Append(nil)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v, %v; want %+v", got, err, want)
		}
	}
}

func TestTelemetryIsReadWithoutAnAllocation(t *testing.T) {
	m := Message{Durable: true, Data: [][]byte{[]byte("21.5")}}
	frame := (&Transfer{DeliveryID: number(70000), DeliveryTag: []byte("t"), Payload: m.Append(nil)}).Append(nil)
	var d Decoder
	allocations := testing.AllocsPerRun(100, func() {
		body, err := d.ReadBody(frame)
		if err != nil || m.Read(body.(*Transfer).Payload) != nil || string(m.Body()) != "21.5" {
			t.Fatalf("%+v, %v", m, err)
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
