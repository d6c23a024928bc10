package datacmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestAModelIsImportedWithoutAHub(t *testing.T) {
	const (
		base = `{"@id": "dtmi:test:Base;1", "@type": "Interface", "contents": [{"@type": "Telemetry", "name": "level", "schema": "double"}]}`
		tank = `{"@id": "dtmi:test:Tank;1", "@type": "Interface", "extends": "dtmi:test:Base;1", "contents": [{"@type": "Command", "name": "drain"}]}`
	)
	sh, folder := cmdtest.Shell{Stdin: tank}, t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "base.json"), []byte(base), 0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := sh.Run(t, "type", "import", "-", folder)
	if code != 0 || stdout != "name: tank\ndevices: modelId = 'dtmi:test:Tank;1'\nfields:\n  level: {type: number}\n" || !strings.HasSuffix(stderr, ": drain\n") {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
	code, stdout, stderr = sh.Run(t, "type", "import", "-")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "add its file or folder", "dtmi:test:Base;1")
}

func TestASuggestedTypeAppliesAsPrinted(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	suggest := []string{"type", "suggest", "--devices", "deviceId IN ['old', 'new']", "--name", "meter"}
	if code, _, stderr := n.Run(t, "", suggest...); code == 0 || !strings.Contains(stderr, "let a device send a message") {
		t.Errorf("without messages: code %d, %s", code, stderr)
	}
	for id, body := range map[string]string{"old": "power;relay\n1,5;on", "new": `{"power": "2.5"}`} {
		n.Must(t, "device", "create", id)
		n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", body, "iothub-app-firmware", id)
	}
	var text string
	hubtest.Eventually(t, "a driver for each device", func() bool {
		_, text, _ = n.Run(t, "", suggest...)
		return strings.Contains(text, "[User].[firmware]")
	})
	if code, stdout, stderr := n.Run(t, text, "type", "apply", "-"); code != 0 || stdout != "created meter\n" || !strings.Contains(text, "relay: {type: boolean}") {
		t.Errorf("code %d: %s%s for:\n%s", code, stdout, stderr, text)
	}
}
