package main

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
)

func TestASessionTokenIsTakenOnlyWithItsKey(t *testing.T) {
	env := map[string]string{"AWS_ACCESS_KEY_ID": "ASIA", "AWS_SECRET_ACCESS_KEY": "key", "AWS_SESSION_TOKEN": "token"}
	a := &app{lookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }}
	for key, want := range map[string]string{"": "token", "ASIA": "token", "other": ""} {
		d := definition.Sink{S3AccessKey: key}
		if a.addS3Environment(&d); d.S3SessionToken != want {
			t.Errorf("key %q gets the token %q", key, d.S3SessionToken)
		}
	}
}

func TestApplyWarnsOfAWebhooksBacklogAndPlaceholders(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	n := startTestNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks")
	newNumberedTopic(t, n.info.Kafka, "old", 1).write(t, 3, 0)
	for name, columns := range map[string]string{"fixed": "deviceId, t AS hottest", "open": "*"} {
		if code, _, stderr := n.run(t, "SELECT "+columns+" INTO ["+name+"] FROM devices", "pipeline", "apply", name); code != exitDone {
			t.Fatal(stderr)
		}
	}
	for _, c := range []struct {
		args, note string
		want       bool
	}{
		{"--topic old", "backlog", true},
		{"--topic old", "backlog", false}, // the sink keeps its position
		{"--topic old --restart --from 1h", "backlog", true},
		{"--topic old --restart --from now", "backlog", false},
		{"--topic fixed", "backlog", false},
		{"--topic fixed --template {{t}}°C", "{{t}}; its columns are deviceId, hottest", true},
		{"--topic open --template {{t}}°C", "{{t}}", false},
		{"--topic open --headers -", "a header has a placeholder", true},
		{"--topic open", "a header has a placeholder", true},
		{"--topic open --headers none", "no longer have the headers", true},
	} {
		code, _, stderr := n.run(t, "Title: {{t}}", strings.Fields("sink apply pager --webhook "+receiver.URL+" "+c.args)...)
		if code != exitDone || strings.Contains(stderr, c.note) != c.want {
			t.Errorf("%s: code %d, %s", c.args, code, stderr)
		}
	}
}
