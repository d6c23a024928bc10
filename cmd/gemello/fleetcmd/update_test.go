package fleetcmd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/updates/updateapi"
)

func TestUpdateImagesAreManagedFromTheCommandLine(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const keys = "../../../internal/signers/testdata/" // OpenSSL's signatures of the text "firmware"
	dir := t.TempDir()
	file, other := filepath.Join(dir, "board.swu"), filepath.Join(dir, "other.swu")
	for name, content := range map[string]string{file: "firmware", other: "other firmware"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n := cmdtest.StartNode(t, filepath.Join(dir, "data"), "--updates.signers", keys+"rsa.pem")
	if out := n.Must(t, "update", "add", "board", "2.0", file, "--signature", keys+"rsa.sig"); !strings.HasPrefix(out, "added board:2.0 (8 bytes") {
		t.Errorf("add: %s", out)
	}
	for _, c := range []struct {
		args []string
		code int
		text string
	}{
		{[]string{"add", "board", "3.0", file}, cli.ExitFailed, "needs a signature"},
		{[]string{"add", "board", "3.0", file, "--signature", keys + "p256.sig"}, cli.ExitFailed, "does not match"},
		{[]string{"add", "board", "2.0", other, "--signature", keys + "rsa.sig"}, cli.ExitFailed, "different content"},
		{[]string{"add", "board", "3.0", dir}, cli.ExitUsage, "is a directory"},
		{[]string{"show", "board"}, cli.ExitUsage, "NAME:VERSION"},
		{[]string{"show", "board", "3.0"}, cli.ExitFailed, "does not exist"},
	} {
		code, stdout, stderr := n.Run(t, "", append([]string{"update"}, c.args...)...)
		cmdtest.WantOneLine(t, code, c.code, stdout, stderr, c.text)
	}
	var list []updateapi.Image
	if err := json.Unmarshal([]byte(n.Must(t, "update", "list", "--json")), &list); err != nil || len(list) != 1 || !list[0].Checked || list[0].FileName != "board.swu" {
		t.Errorf("list: %+v, %v", list, err)
	}

	if err := os.RemoveAll(filepath.Join(n.Data, "files", "gemello-updates")); err != nil {
		t.Fatal(err)
	}
	if out := n.Must(t, "update", "show", "board:2.0"); !strings.Contains(out, "missing or damaged") {
		t.Errorf("show without the file: %s", out)
	}
	n.Must(t, "update", "add", "board", "2.0", file, "--signature", keys+"rsa.sig")
	if out := n.Must(t, "update", "show", "board", "2.0"); strings.Contains(out, "problem") {
		t.Errorf("show after the repair: %s", out)
	}
	n.Must(t, "update", "delete", "board", "2.0")
	if out := n.Must(t, "update", "list"); strings.Contains(out, "board") {
		t.Errorf("list after the deletion: %s", out)
	}
}
