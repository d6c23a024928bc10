package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/sinks/email/emailtest"
)

func TestAlarmSinksAreTestedAndDeliverTheRulesThatNameThem(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	server, posts := emailtest.Start(t, nil), make(chan string, 1000)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts <- string(body)
	}))
	defer receiver.Close()
	n := startTestNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks")
	mail := " --email ops@example.com --smtp smtp://" + server.Address
	for _, c := range []struct {
		code       int
		line, want string
	}{
		{exitUsage, "sink apply ops --topic t" + mail, "delivers only alarms"},
		{exitUsage, "sink apply ops --alarms --topic t" + mail, "takes the place of --topic"},
		{exitUsage, "sink apply ops --alarms --action method", "belongs to email and webhook sinks"},
		{exitUsage, "sink apply ops --alarms --smtp-password secret" + mail, "@FILE"},
		{exitDone, "sink apply ops --alarms" + mail, "created ops: delivers alarms to ops@example.com via " + server.Address + " (email)"},
		{exitDone, "sink apply ops --alarms", "unchanged ops"},
		{exitDone, "sink apply ops --alarms --email night@example.com", "updated ops"},
		{exitDone, "sink test ops", "sent a test alarm to night@example.com via " + server.Address + ": 250 queued"},
		{exitDone, "sink apply pager --alarms --webhook " + receiver.URL, "created pager: delivers alarms"},
		{exitDone, "sink test pager", "200 OK"},
		{exitDone, "sink apply archive --topic alarm-events --files alarms", "created archive"},
		{exitDone, "sink test archive", "gets no sample"},
	} {
		n.expect(t, c.code, "", c.line, c.want)
	}
	if m := server.Messages(); len(m) != 1 || !strings.Contains(m[0].Text, "Subject: [test] ") || !strings.Contains(m[0].Text, n.info.Admin+"/#/alarms") {
		t.Errorf("got the messages %q", m)
	}
	if post := <-posts; !strings.Contains(post, `"test":true`) {
		t.Errorf("got the post %s", post)
	}
	server.Refuse("RCPT", "550 no such user")
	if code, _, stderr := n.run(t, "", "sink", "test", "ops"); code == exitDone || !strings.Contains(stderr, "550 no such user") {
		t.Errorf("a refused test has the code %d: %s", code, stderr)
	}
	server.Reply(nil)

	rows := newNumberedTopic(t, n.info.Kafka, "rows", 2)
	for name, more := range map[string]string{"loud": " --notify ops,pager", "muted": " --notify ops --mute 1h", "other": ""} {
		n.expect(t, exitDone, "", "alarm apply "+name+" --topic rows --key [row] --when [row]>=0"+more)
	}
	rows.write(t, 300, 0)
	for _, name := range []string{"ops", "pager"} {
		n.awaitSink(t, name, "300 delivered alarms", func(s sinkapi.Status) bool {
			return s.Delivered == 300 && s.Skipped == 600 && s.Lag != nil && *s.Lag == 0 && s.State == sinkapi.Running && s.Warning == ""
		})
	}
	if m := server.Messages(); len(m) != 2 || !strings.Contains(m[1].Text, "Subject: [warning] loud: 300 alarms raised") {
		t.Errorf("got the messages %q", m)
	}
	if post := <-posts; !strings.Contains(post, `"type":"gemello.rows"`) {
		t.Errorf("got the post %.500s", post)
	}
	n.expect(t, exitFailed, "", "sink apply pager --topic rows", "these rules: loud;", "keep --alarms")
	n.expect(t, exitFailed, "", "sink delete ops", "these rules: loud, muted;", "--force")
	n.expect(t, exitDone, "", "sink delete ops --force", "deleted ops")
}

func TestAConfiguredAlarmSinkWaitsForTheAlarmTopic(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	server, file := emailtest.Start(t, nil), filepath.Join(t.TempDir(), "gemello.yaml")
	server.Refuse("CONNECT", "421 down")
	text := "sinks:\n  - name: ops\n    alarms: true\n    email: [ops@example.com]\n    smtp: smtp://" + server.Address + "\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startTestNode(t, filepath.Join(t.TempDir(), "data"))
	n.must(t, "topic", "create", "alarm-events")
	n.stop()
	n = startTestNode(t, n.data, "--routing.private_webhooks", "--config", file)
	n.awaitStatus(t, "sink ops is degraded: .*gemello alarm topic NAME")
	n.must(t, "alarm", "topic", "incidents")
	poll(t, "the sink", func() bool { return strings.Contains(n.must(t, "sink", "list"), "ops") })
	n.awaitSink(t, "ops", "running on the topic of alarm events", func(s sinkapi.Status) bool {
		return s.State == sinkapi.Running && s.Topic == "incidents"
	})
}
