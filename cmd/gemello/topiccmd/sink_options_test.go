package topiccmd_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestApplyWarnsOfAWebhooksBacklogAndPlaceholders(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks")
	cmdtest.NewNumberedTopic(t, n.Info.Kafka, "old", 1).Write(t, 3, 0)
	for name, columns := range map[string]string{"fixed": "deviceId, t AS hottest", "open": "*"} {
		if code, _, stderr := n.Run(t, "SELECT "+columns+" INTO ["+name+"] FROM devices", "pipeline", "apply", name); code != cli.ExitDone {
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
		code, _, stderr := n.Run(t, "Title: {{t}}", strings.Fields("sink apply pager --webhook "+receiver.URL+" "+c.args)...)
		if code != cli.ExitDone || strings.Contains(stderr, c.note) != c.want {
			t.Errorf("%s: code %d, %s", c.args, code, stderr)
		}
	}
}
