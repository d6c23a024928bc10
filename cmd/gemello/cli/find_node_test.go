package cli_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/nodelist"
	"github.com/gemello/gemello/internal/shellword"
)

// changingCommands are the commands that talk to a node and are not read-only.
var changingCommands = []string{
	"alarm ack", "alarm apply", "alarm clear", "alarm delete", "alarm mute", "alarm topic", "alarm unmute", "dashboard apply", "dashboard delete", "dashboard upload",
	"apply", "bench scale", "campaign cancel", "campaign create", "campaign next", "campaign pause", "campaign resume", "update add", "update delete",
	"ca create", "ca issue", "ca revoke", "ca rotate", "ca unrevoke",
	"command purge", "command send", "configuration create", "configuration delete", "configuration update",
	"device create", "device delete", "device import", "edge deploy", "edge disable", "file delete", "file rotate-key", "index create", "index drop",
	"enrollment create", "enrollment delete", "enrollment import", "enrollment update",
	"enrollment-group create", "enrollment-group delete", "enrollment-group import", "enrollment-group update",
	"linked-hub add", "linked-hub delete", "linked-hub update", "provisioning set", "registration delete",
	"ipfilter set", "job cancel", "job create-message", "job create-method", "job create-twin", "method invoke", "node drain", "node forget",
	"pipeline apply", "pipeline delete", "pipeline repair", "pipeline resume", "pipeline reference set", "policy create", "policy delete", "policy rotate", "policy update",
	"route apply", "route delete", "route fallback", "route system-events", "route twin-activity", "simulate",
	"sink apply", "sink delete", "sink pause", "sink resume", "sink retry", "sink test", "topic create", "topic delete", "topic set", "twin patch",
	"mqtt copy", "mqtt logins delete", "mqtt logins import", "mqtt logins set", "mqtt sensors preset",
	"mqtt clear", "mqtt disconnect", "mqtt publish", "problems dismiss", "problems restore",
	"mqtt allow", "mqtt revoke", "mqtt sensors apply", "mqtt sensors assign", "mqtt sensors delete", "mqtt sensors move", "mqtt sensors unassign",
	"device set", "device withdraw", "history delete", "history import", "history imports undo", "sql cancel", "type apply", "type delete", "type reread",
	"history correct", "history corrections undo", "history void", "history restore", "history delete-set-aside",
	"login", "logout", "schema-registry apply", "schema-registry delete",
	"user create", "user delete", "user rotate", "user sign-out", "user update",
}

func TestEveryCommandThatTalksToANodeIsClassified(t *testing.T) {
	var talking, readOnlyCommands []string
	cli.EachCommand(cmdtest.Root(t), func(cmd *cobra.Command) {
		if cli.IsReadOnly(cmd) {
			readOnlyCommands = append(readOnlyCommands, cli.CommandName(cmd))
		}
		if cmd.Flags().Lookup("admin") != nil {
			talking = append(talking, cli.CommandName(cmd))
		}
	})
	classified := slices.Concat(readOnlyCommands, changingCommands)
	slices.Sort(classified)
	if slices.Sort(talking); !slices.Equal(talking, classified) {
		t.Errorf("each command must either be annotated with readOnly or be in changingCommands:\ncommands:   %q\nclassified: %q", talking, classified)
	}
}

// listedAdmin starts a fake node and lists it as one of the shell's running nodes.
func listedAdmin(t *testing.T, s cmdtest.Shell, demo string) *cmdtest.FakeAdmin {
	t.Helper()
	f := cmdtest.NewFakeAdmin(t)
	remove, err := nodelist.Add(s.Env[nodelist.DirVariable], nodelist.Node{Data: f.Data, PID: 4711, Hub: "h", Demo: demo})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(remove)
	return f
}

func TestOnlyReadingCommandsUseTheOnlyRunningNode(t *testing.T) {
	s := cmdtest.EmptyShell(t)
	code, stdout, stderr := s.Run(t, "topic", "list")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "gemello serve")

	f := listedAdmin(t, s, "")
	flag := "--data " + shellword.Quote(f.Data)
	code, stdout, stderr = s.Run(t, "topic", "list", "--json")
	if code != cli.ExitDone || !strings.HasPrefix(stdout, "[") || stderr != "gemello: using the only running node ("+flag+")\n" {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	code, stdout, stderr = s.Run(t, "device", "create", "d1")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, `"device create" changes the hub`, "add "+flag+" (hub h, process 4711)")
	if len(f.Calls) != 1 {
		t.Errorf("the node received %q", f.Calls)
	}
	if _, stdout, stderr = s.Run(t, cobra.ShellCompRequestCmd, "pipeline", "explain", "temp"); !strings.HasPrefix(stdout, "temperature\n") || strings.Contains(stderr, "using") {
		t.Errorf("completion: stdout %q, stderr %q", stdout, stderr)
	}
}

func TestAnExplicitDataDirectoryIsNeverReplaced(t *testing.T) {
	s := cmdtest.EmptyShell(t)
	f := listedAdmin(t, s, "")
	code, stdout, stderr := s.Run(t, "topic", "list", "--data", "./data")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "./data", "gemello serve")

	s.Env[cli.DataVariable] = "elsewhere"
	code, stdout, stderr = s.Run(t, "topic", "list")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "elsewhere", "gemello serve")

	// The directory of a stopped node.
	delete(s.Env, cli.DataVariable)
	if err := os.Mkdir("data", 0o700); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr = s.Run(t, "topic", "list")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "default data directory", "--data "+shellword.Quote(f.Data))
	if len(f.Calls) != 0 {
		t.Errorf("the node received %q", f.Calls)
	}
}

func TestSeveralNodesAreListedUnlessTheyAreOneDemo(t *testing.T) {
	for _, demos := range [][2]string{{"", ""}, {"/demo", ""}, {"/demo", "/other"}, {"/demo", "/demo"}} {
		s := cmdtest.EmptyShell(t)
		a, b := listedAdmin(t, s, demos[0]), listedAdmin(t, s, demos[1])
		code, stdout, stderr := s.Run(t, "topic", "list")
		if demos[1] != "/demo" {
			cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "2 nodes are running", "--data "+shellword.Quote(a.Data), "--data "+shellword.Quote(b.Data))
		} else if code != cli.ExitDone || !strings.Contains(stderr, "using a node of the running demo") {
			t.Errorf("one demo: code %d, stderr %q", code, stderr)
		}
	}
}

func TestANodeIsFoundUntilItIsKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	s := cmdtest.Shell{Env: map[string]string{nodelist.DirVariable: filepath.Join(t.TempDir(), "nodes")}}
	p := s.StartProgram(t, filepath.Join(t.TempDir(), "data"), "serve", "--log.partitions", "1", "--log.listen", "127.0.0.1:0",
		"--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.amqps=", "--listeners.admin", "127.0.0.1:0")
	cmdtest.AwaitNode(t, p.Data)
	t.Chdir(t.TempDir())
	if code, _, stderr := s.Run(t, "console"); code != cli.ExitDone || !strings.Contains(stderr, p.Data) {
		t.Errorf("code %d, stderr %q", code, stderr)
	}
	p.Kill()
	code, stdout, stderr := s.Run(t, "console")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "gemello serve")
	if left, _ := os.ReadDir(s.Env[nodelist.DirVariable]); len(left) > 0 {
		t.Errorf("the killed node is still listed: %v", left)
	}
}
