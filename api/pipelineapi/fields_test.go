package pipelineapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
)

func TestTheFieldsOfASourceAreListed(t *testing.T) {
	f := &apitest.FakePipelines{}
	b := newAdminBench(t, func(o *api.AdminOptions) { o.Pipelines = f })
	const want = `{"source":"devices","records":3,"truncated":false,"fields":[{"name":"gps.lat","path":["gps","lat"],"types":["float"],"records":2}],`
	if w := b.Call("GET", "/api/v1/topics/devices/fields", ""); w.Code != 200 || !strings.HasPrefix(w.Body.String(), want) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	w := b.Call("GET", "/api/v1/topics/devices/fields?format=csv&delimiter=tab&columns=a,b", "")
	if got := f.Definition.Payload().String(); w.Code != 200 || got != `csv, delimiter "\t", columns a,b` {
		t.Errorf("%d %s, read as %s", w.Code, w.Body, got)
	}
	for _, query := range []string{"format=xml", "delimiter=tab", "format=csv&header=maybe"} {
		if w := b.Call("GET", "/api/v1/topics/devices/fields?"+query, ""); w.Code != 400 {
			t.Errorf("%s: %d %s", query, w.Code, w.Body)
		}
	}
	f.Err = fmt.Errorf("%w: topic", device.ErrNoObject)
	if w := b.Call("GET", "/api/v1/topics/nothing/fields", ""); w.Code != 404 {
		t.Errorf("unknown topic: %d %s", w.Code, w.Body)
	}
}
