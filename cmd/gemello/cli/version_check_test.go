package cli_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestACommandRefusesANodeOfRelease06BeforeItChangesAnything(t *testing.T) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("the node got %s %s", r.Method, r.URL)
		}
		w.WriteHeader(http.StatusNotFound)
		io.WriteString(w, `{"error":{"code":"NotFound","message":"no such resource"}}`)
	}))
	defer old.Close()
	token := filepath.Join(cmdtest.NewFakeAdmin(t).Data, "admin.token")

	for _, command := range []string{"device create d", "topic create t --dry-run", "problems"} {
		args := append(strings.Fields(command), "--admin", old.URL, "--token-file", token)
		code, _, stderr := cmdtest.Shell{}.Run(t, args...)
		if code != cli.ExitFailed || !strings.Contains(strings.Join(strings.Fields(stderr), " "), "a release before 0.7; upgrade the node") {
			t.Errorf("%s: code %d, stderr %q", command, code, stderr)
		}
	}
}

func TestANodeAnnouncesItsLevel(t *testing.T) {
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	admin, err := client.New(client.Options{URL: n.Info.Admin})
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()

	resp, err := admin.Probe(t.Context(), "/api/v1/status")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got := resp.Header.Get(client.HeaderLevel); got != "8" {
		t.Errorf("the level is %q", got)
	}
}
