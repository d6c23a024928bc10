package routeadmin

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/sinks/webhook"
)

func TestAnAuthorizationStaysOnlyWithItsURL(t *testing.T) {
	const first, second = "https://example.org/secret-1", "https://example.org/secret-2"
	a := Routing{Sealer: apitest.Sealer(t)}
	var stored devices.Routing
	for _, step := range []struct {
		put                api.Webhook
		url, authorization string
	}{
		{api.Webhook{Name: "w", URL: first, Authorization: new("Bearer x")}, first, "Bearer x"},
		{api.Webhook{Name: "w", URL: first}, first, "Bearer x"},
		{api.Webhook{Name: "w", URL: webhook.Shown(first)}, first, "Bearer x"},
		{api.Webhook{Name: "w", URL: second}, second, ""},
	} {
		if err := a.putWebhook(&stored, &step.put); err != nil {
			t.Fatal(err)
		}
		w := &stored.Webhooks[0]
		if got, err := webhookAddress(a.Sealer, w); err != nil || got != step.url || strings.Contains(w.URL, "secret") {
			t.Errorf("%s is stored as %s and shown as %s: %v", step.put.URL, got, w.URL, err)
		}
		if got, err := a.authorization(&stored, 0); err != nil || got != step.authorization {
			t.Errorf("%s has the authorization %q, want %q: %v", step.put.URL, got, step.authorization, err)
		}
	}
}
