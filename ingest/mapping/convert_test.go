package mapping

import (
	"net/url"
	"testing"
)

func TestAPayloadWithNaNIsJSONAndKeepsItsBytes(t *testing.T) {
	t.Parallel()
	const payload = `{"battery":5,"temperature":nan}`
	for _, c := range []Converter{{WrapValues: true}, {Bridged: true}} {
		m, err := c.Convert(Publication{Topic: "t", Payload: []byte(payload)}, Match{})
		if bag, _ := url.PathUnescape(m.Bag); err != nil || string(m.Body) != payload || bag != "topic=t&$.ct=application/json&$.ce=utf-8" {
			t.Errorf("%+v gives %s with %s: %v", c, m.Body, bag, err)
		}
	}
}
