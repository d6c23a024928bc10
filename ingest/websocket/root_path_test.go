package websocket

import (
	"net/http/httptest"
	"testing"
)

func TestRootPathIsHandledOnlyForUpgrades(t *testing.T) {
	r := httptest.NewRequest("GET", "/", nil)
	if Handles(r) {
		t.Error("a plain request for / is handled")
	}
	r.Header.Set("Upgrade", "WebSocket")
	if !Handles(r) {
		t.Error("an upgrade at / is not handled")
	}
}
