package topiccmd_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/sinks/email/emailtest"
)

func TestAlarmSinksAreTestedAndDeliverTheRulesThatNameThem(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	server, posts := emailtest.Start(t, nil), make(chan string, 1000)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts <- string(body)
	}))
	defer receiver.Close()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks")
	mail := " --email ops@example.com --smtp smtp://" + server.Address
	for _, c := range []struct {
		code       int
		line, want string
	}{
		{cli.ExitUsage, "sink apply ops --topic t" + mail, "delivers only alarms"},
		{cli.ExitUsage, "sink apply ops --alarms --topic t" + mail, "takes the place of --topic"},
		{cli.ExitUsage, "sink apply ops --alarms --action method", "belongs to email and webhook sinks"},
		{cli.ExitUsage, "sink apply ops --alarms --smtp-password secret" + mail, "@FILE"},
		{cli.ExitDone, "sink apply ops --alarms" + mail, "created ops: delivers alarms to ops@example.com via " + server.Address + " (email)"},
		{cli.ExitDone, "sink apply ops --alarms", "unchanged ops"},
		{cli.ExitDone, "sink apply ops --alarms --email night@example.com", "updated ops"},
		{cli.ExitDone, "sink test ops", "sent a test alarm to night@example.com via " + server.Address + ": 250 queued"},
		{cli.ExitDone, "sink apply pager --alarms --webhook " + receiver.URL, "created pager: delivers alarms"},
		{cli.ExitDone, "sink test pager", "200 OK"},
		{cli.ExitDone, "sink apply archive --topic alarm-events --files alarms", "created archive"},
		{cli.ExitDone, "sink test archive", "gets no sample"},
	} {
		n.Expect(t, c.code, "", c.line, c.want)
	}
	if m := server.Messages(); len(m) != 1 || !strings.Contains(m[0].Text, "Subject: [test] ") || !strings.Contains(m[0].Text, n.Info.Admin+"/#/alarms") {
		t.Errorf("got the messages %q", m)
	}
	if post := <-posts; !strings.Contains(post, `"test":true`) {
		t.Errorf("got the post %s", post)
	}
	server.Refuse("RCPT", "550 no such user")
	if code, _, stderr := n.Run(t, "", "sink", "test", "ops"); code == cli.ExitDone || !strings.Contains(stderr, "550 no such user") {
		t.Errorf("a refused test has the code %d: %s", code, stderr)
	}
	server.Reply(nil)

	rows := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "rows", 2)
	for name, more := range map[string]string{"loud": " --notify ops,pager", "muted": " --notify ops --mute 1h", "other": ""} {
		n.Expect(t, cli.ExitDone, "", "alarm apply "+name+" --topic rows --key [row] --when [row]>=0"+more)
	}
	rows.Write(t, 300, 0)
	for _, name := range []string{"ops", "pager"} {
		n.AwaitSink(t, name, "300 delivered alarms", func(s sinkapi.Status) bool {
			return s.Delivered == 300 && s.Skipped == 600 && s.Lag != nil && *s.Lag == 0 && s.State == sinkapi.Running && s.Warning == ""
		})
	}
	if m := server.Messages(); len(m) != 2 || !strings.Contains(m[1].Text, "Subject: [warning] loud: 300 alarms raised") {
		t.Errorf("got the messages %q", m)
	}
	if post := <-posts; !strings.Contains(post, `"type":"gemello.rows"`) {
		t.Errorf("got the post %.500s", post)
	}
	n.Expect(t, cli.ExitFailed, "", "sink apply pager --topic rows", "these rules: loud;", "keep --alarms")
	n.Expect(t, cli.ExitFailed, "", "sink delete ops", "these rules: loud, muted;", "--force")
	n.Expect(t, cli.ExitDone, "", "sink delete ops --force", "deleted ops")
}

func TestAConfiguredAlarmSinkWaitsForTheAlarmTopic(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	server, file := emailtest.Start(t, nil), filepath.Join(t.TempDir(), "gemello.yaml")
	server.Refuse("CONNECT", "421 down")
	text := "sinks:\n  - name: ops\n    alarms: true\n    email: [ops@example.com]\n    smtp: smtp://" + server.Address + "\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "topic", "create", "alarm-events")
	n.Stop()
	n = cmdtest.StartNode(t, n.Data, "--routing.private_webhooks", "--config", file)
	n.AwaitStatus(t, "sink ops: .*\n.*gemello alarm topic NAME")
	n.Must(t, "alarm", "topic", "incidents")
	cmdtest.Poll(t, "the sink", func() bool { return strings.Contains(n.Must(t, "sink", "list"), "ops") })
	n.AwaitSink(t, "ops", "running on the topic of alarm events", func(s sinkapi.Status) bool {
		return s.State == sinkapi.Running && s.Topic == "incidents"
	})
}
