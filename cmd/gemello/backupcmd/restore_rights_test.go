package backupcmd_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestBackupAndRestoreHeedTheRightsOnTopics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	start := func(more ...access.Grant) (log *eventlog.Log, flags []string) {
		log, server := logtest.Start(t, logtest.Options{
			Users:  []logserver.User{{Name: "node", Password: "secret"}},
			Grants: map[string][]access.Grant{"node": append(more, access.Grant{May: access.Admin, Prefix: "gemello"}, access.Grant{May: access.Admin, Prefix: "ours"})},
		})
		return log, []string{
			"--kafka", server.Addr(), "--log.sasl.mechanism", "SCRAM-SHA-256", "--log.sasl.user", "node",
			"--log.sasl.password_file", configtest.File(t, "password", "secret"),
		}
	}
	log, flags := start(access.Grant{May: access.Read})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "input", Partitions: 1}, eventlog.TopicSpec{Name: "payroll", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), flags...)
	n.Must(t, "pipeline", "apply", "copy", "--query", "SELECT v INTO ours FROM input")
	file, data := backUpAndStop(n, "continue at their positions")
	if said := cmdtest.MustRestore(t, file, "--dry-run", "--json"); strings.Contains(said, "payroll") || !strings.Contains(said, `"name": "ours"`) {
		t.Errorf("the backup must have the topic ours, but not payroll:\n%s", said)
	}

	log, flags = start()
	code, _, stderr := cmdtest.Shell{}.Run(t, slices.Concat([]string{"restore", file, "--data", data}, flags)...)
	if code == cli.ExitDone || !strings.Contains(stderr, "nothing was written") || !strings.Contains(stderr, "Describe on these topics: input") {
		t.Errorf("the restore ended with %d: %s", code, stderr)
	}
	if topics, err := log.TopicNames(t.Context()); err != nil || slices.Contains(topics, "gemello.settings") {
		t.Errorf("the log has the topics %v (%v)", topics, err)
	}
}
