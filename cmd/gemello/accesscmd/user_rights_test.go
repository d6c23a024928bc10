package accesscmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestALimitedUserIsUpdatedAndRestored(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	for _, id := range []string{"a", "b"} {
		n.Must(t, "device", "create", id)
	}
	secret, _ := n.CreateUser(t, "ops", "--role", "operator", "--devices", "deviceId = 'a'", "--topics", "t*")
	sees := func(a, b int) {
		t.Helper()
		for id, want := range map[string]int{"a": a, "b": b} {
			if status, body := n.Get(t, secret, "/api/v1/twins/"+id); status != want {
				t.Errorf("twin %s: %d %s, want %d", id, status, body, want)
			}
		}
	}
	sees(200, 404)
	if got, want := n.Must(t, "user", "update", "ops", "--devices", "deviceId = 'b'"), "updated operator ops; topics: t*; devices: deviceId = 'b'\n"; got != want {
		t.Errorf("the update prints %q, want %q", got, want)
	}
	sees(404, 200)
	if audit, want := n.Must(t, "audit"), "update users/ops role=operator topics=t* devices=deviceId = 'b'"; !strings.Contains(audit, want) {
		t.Errorf("the audit trail lacks %q:\n%s", want, audit)
	}
	for want, args := range map[string][]string{
		"nothing to change":          {"ops"},
		"does not exist":             {"nobody", "--role", "viewer"},
		"neither a tag nor":          {"ops", "--devices", "*"},
		"--devices is empty":         {"ops", "--devices", ""},
		"names of tags":              {"ops", "--writable-tags", ""},
		"invalid writable tag":       {"ops", "--writable-tags", "a*"},
		"only tags and deviceId":     {"ops", "--devices", "properties.reported.site = 'milan'"},
		"an admin cannot be limited": {"ops", "--role", "admin"},
		"only a viewer":              {"ops", "--clear-devices"},
		"use either --topics":        {"ops", "--topics", "a", "--clear-topics"},
	} {
		if code, _, stderr := n.Run(t, "", append([]string{"user", "update"}, args...)...); code == cli.ExitDone || !strings.Contains(stderr, want) {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
	}
	n = n.Restored(t)
	sees(404, 200)
	n.Must(t, "user", "update", "ops", "--clear-devices", "--clear-topics")
	sees(200, 200)
}

func TestANewReaderWarnsOfTagsThatALimitedOperatorCanChange(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	apply := func(tag string, warns bool) {
		t.Helper()
		for _, args := range [][]string{
			{"alarm", "apply", tag, "--when", "t > 1", "--key", "$twin.tags." + tag},
			{"route", "apply", tag, "--endpoint", "events", "--condition", "$twin.tags." + tag + " = 1"},
		} {
			if code, _, stderr := n.Run(t, "", args...); code != cli.ExitDone || strings.Contains(stderr, "reads tags."+tag+", which a limited operator") != warns {
				t.Errorf("%v: code %d, %s", args, code, stderr)
			}
		}
	}
	apply("early", false)
	n.CreateUser(t, "ops", "--role", "operator", "--devices", "tags.site = 'a'")
	apply("site", false)
	apply("line", false)
	n.Must(t, "user", "update", "ops", "--writable-tags", "note")
	apply("floor", false)
	apply("note", true)
	apply("note", false)
	n.Must(t, "user", "update", "ops", "--clear-writable-tags")
	apply("room", false)
	if code, _, stderr := n.Run(t, "", "alarm", "apply", "r", "--when", "t > 1", "--devices", " "); code != cli.ExitUsage {
		t.Errorf("an empty limit: code %d, %s", code, stderr)
	}
}
