package accesscmd_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestConsolePrintsALinkThatSignsIn(t *testing.T) {
	t.Parallel()
	admin, _ := cmdtest.FreeAddresses(t)
	n := cmdtest.StartNode(t, t.TempDir(), "--listeners.admin", admin)
	p := cmdtest.OpenLink(t, strings.TrimSpace(n.Must(t, "console")))
	hubtest.Eventually(t, "a device made by the page", func() bool {
		status, _ := p.Ask("PUT", "/api/v1/devices/d", "{}", "Origin", p.At, "Sec-Fetch-Site", "same-origin")
		return status == http.StatusCreated
	})
	hubtest.Eventually(t, "the session in the audit trail", func() bool {
		return strings.Contains(n.Must(t, "audit", "--json"), `"credential":"session"`)
	})
	for name, headers := range map[string][]string{
		"a cookie without its key":  {"x-gemello-session", ""},
		"a key without its cookie":  {"Cookie", ""},
		"a page on another port":    {"Origin", "http://127.0.0.1:1", "Sec-Fetch-Site", "same-site"},
		"a name that leads to here": {"Host", "evil.example"},
	} {
		if status, answer := p.Ask("DELETE", "/api/v1/devices/d", "", headers...); status != 401 && status != 403 {
			t.Errorf("%s changes something: %d %s", name, status, answer)
		}
	}
	if status, answer := p.Ask("GET", "/api/v1/devices/d", ""); status != 200 {
		t.Errorf("the device: %d %s", status, answer)
	}

	var link struct {
		URL     string
		Expires time.Time
	}
	if err := json.Unmarshal([]byte(n.Must(t, "console", "--json")), &link); err != nil || time.Until(link.Expires) > 10*time.Minute {
		t.Errorf("%+v, %v", link, err)
	}
	cmdtest.OpenLink(t, link.URL)

	// A session survives a restart.
	n.Stop()
	code, stdout, stderr := n.Run(t, "", "console")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "no node is running", "gemello serve")
	cmdtest.StartNode(t, n.Data, "--listeners.admin", admin)
	if status, answer := p.Ask("GET", "/api/v1/session", ""); status != 200 || !strings.Contains(answer, `"actor":"admin"`) {
		t.Errorf("after a restart: %d %s", status, answer)
	}
}
