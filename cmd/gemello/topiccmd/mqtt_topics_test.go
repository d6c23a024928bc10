package topiccmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestWrongMQTTClientAndTopicCommandsNeedNoNode(t *testing.T) {
	for line, want := range map[string]string{
		"publish a":                             "either --body or --file",
		"publish a --body x --file y":           "either --body or --file",
		"publish a/# --body x":                  "mqtt publish: ",
		"publish $iothub/twin/GET/ --body x":    "Azure",
		"publish a --body x --qos 3":            "--qos",
		"publish a --file no-such-file":         "cannot read the file",
		"topics a/#/b":                          "mqtt topics: ",
		"topics --limit -1":                     "--limit",
		"clear a+":                              "mqtt clear: ",
		"clients --state away":                  "--state",
		"clients --device d --user u":           "cannot be used together",
		"disconnect":                            "either --device",
		"disconnect --user u":                   "--client-id",
		"disconnect --device d --client-id abc": "either --device",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, strings.Fields("mqtt "+line)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}

func TestMQTTTopicsArePublishedFollowedAndCleared(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir(), "--mqtt.broker")
	cmdtest.Poll(t, "the broker runs", func() bool { return strings.Contains(n.Must(t, "mqtt", "status"), "is running") })
	prints := func(pattern, stdin string, args ...string) {
		t.Helper()
		code, stdout, stderr := n.Run(t, stdin, append([]string{"mqtt"}, args...)...)
		if code != cli.ExitDone || !regexp.MustCompile(pattern).MatchString(stdout+stderr) {
			t.Errorf("mqtt %q: code %d, stdout %q, stderr %q; want %s", args, code, stdout, stderr, pattern)
		}
	}
	prints("no retained or recent message", "", "topics")
	prints("matches only one topic", "", "topics", "stat/*")
	prints("has no clients", "", "clients")
	prints("^published 6 bytes to a/text\n$", "", "publish", "a/text", "--body", "x\x1b[2J\n", "--retain")
	prints(`"size": 2`, "\xff\x00", "publish", "a/binary", "--file", "-", "--json")
	prints(`^TIME.*\n.* a/binary +no +\(binary\) ff00\n.* a/text +yes +x[^\x1b\n]+\n$`, "", "topics")
	prints(`^\{"topic":"a/text".*"retained":true\}\n$`, "", "topics", "a/+", "--retained", "--json")

	// The list has one message of the topic, so the second line can only come from following.
	followed := make(chan string, 1)
	go func() {
		_, stdout, stderr := n.Run(t, "", "mqtt", "topics", "a/text", "--follow", "--limit", "2", "--json")
		followed <- stdout + stderr
	}()
	cmdtest.Poll(t, "the command prints a new message", func() bool {
		n.Must(t, "mqtt", "publish", "a/text", "--body", "later")
		return len(followed) > 0
	})
	if lines := strings.Split(<-followed, "\n"); len(lines) != 3 || !strings.HasSuffix(lines[1], `"body":"later"}`) {
		t.Errorf("--follow printed %q", lines)
	}

	prints("1 retained message\n", "", "status")
	prints("^cleared 1 retained message\n$", "", "clear", "a/#")
	prints("^$", "", "topics", "--retained", "--json")
	if audit := n.Must(t, "audit"); !strings.Contains(audit, "mqtt/topics/a/binary") || !strings.Contains(audit, "mqtt/retained/a/#") {
		t.Errorf("the audit log lacks a publication or the clearing:\n%s", audit)
	}
}
