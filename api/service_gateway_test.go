package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestModulesCannotCallTheAgent(t *testing.T) {
	gateway := newBench(t).service.ForGateway(func(context.Context, *http.Request) (device.Ref, error) {
		return device.Ref{Device: "gw", Module: "vendor"}, nil
	})
	// This service cannot call methods, so a call that is let through gets 501.
	for module, want := range map[string]int{"$edgeAgent": 403, "%24edge%41gent": 403, "$EDGEAGENT": 403, "billing": 501} {
		w := httptest.NewRecorder()
		gateway.ServeHTTP(w, httptest.NewRequest("POST", "/twins/gw/modules/"+module+"/methods", strings.NewReader(`{"methodName":"RestartModule"}`)))
		if w.Code != want {
			t.Errorf("%s: got %d %s, want %d", module, w.Code, w.Body, want)
		}
	}
}
