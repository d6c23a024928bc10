package main

import (
	"net/http"
	"strings"
	"testing"
)

func TestALimitedUserIsUpdatedAndRestored(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	defer http.DefaultClient.CloseIdleConnections()
	n := startTestNode(t, t.TempDir())
	for _, id := range []string{"a", "b"} {
		n.must(t, "device", "create", id)
	}
	secret, _ := n.createUser(t, "ops", "--role", "operator", "--devices", "deviceId = 'a'", "--topics", "t*")
	sees := func(a, b int) {
		t.Helper()
		for id, want := range map[string]int{"a": a, "b": b} {
			if status, body := n.get(t, secret, "/api/v1/twins/"+id); status != want {
				t.Errorf("twin %s: %d %s, want %d", id, status, body, want)
			}
		}
	}
	sees(200, 404)
	if got, want := n.must(t, "user", "update", "ops", "--devices", "deviceId = 'b'"), "updated operator ops; topics: t*; devices: deviceId = 'b'\n"; got != want {
		t.Errorf("the update prints %q, want %q", got, want)
	}
	sees(404, 200)
	if audit, want := n.must(t, "audit"), "update users/ops role=operator topics=t* devices=deviceId = 'b'"; !strings.Contains(audit, want) {
		t.Errorf("the audit trail lacks %q:\n%s", want, audit)
	}
	for want, args := range map[string][]string{
		"nothing to change":          {"ops"},
		"does not exist":             {"nobody", "--role", "viewer"},
		"neither a tag nor":          {"ops", "--devices", ""},
		"only tags and deviceId":     {"ops", "--devices", "properties.reported.site = 'milan'"},
		"an admin cannot be limited": {"ops", "--role", "admin"},
		"only a viewer":              {"ops", "--clear-devices"},
		"use either --topics":        {"ops", "--topics", "a", "--clear-topics"},
	} {
		if code, _, stderr := n.run(t, "", append([]string{"user", "update"}, args...)...); code == exitDone || !strings.Contains(stderr, want) {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
	}
	n = n.restored(t)
	sees(404, 200)
	n.must(t, "user", "update", "ops", "--clear-devices", "--clear-topics")
	sees(200, 200)
}
