package amqp

import (
	"reflect"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestAPropertyWithTwoHeadersIsOneApplicationProperty(t *testing.T) {
	m, err := codec.ReadMessage(appendEvent(nil, &Event{Headers: []EventHeader{
		{"dt-subject", []byte("a")}, {"app:dt-subject", []byte("a")},
		{"IoTHub-Interface-ID", []byte("b")}, {"app:IoTHub-Interface-ID", []byte("b")},
	}}))
	want := codec.Map{{Key: "dt-subject", Value: "a"}, {Key: "IoTHub-Interface-ID", Value: "b"}}
	if err != nil || !reflect.DeepEqual(m.ApplicationProperties, want) {
		t.Errorf("application properties %v, %v; want %v", m.ApplicationProperties, err, want)
	}
}
