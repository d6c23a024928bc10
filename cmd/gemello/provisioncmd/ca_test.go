package provisioncmd_test

import (
	"crypto/x509"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/features/certificates/certificateapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/textfile"
)

func TestCAFilesAreCheckedBeforeTheNodeIsAsked(t *testing.T) {
	ca := catest.NewCompanyCA(t, "devices", nil, nil)
	cert := configtest.File(t, "file", ca.PEM())
	for want, args := range map[string][]string{
		"with --cert":            {"create", "--key", cert},
		"to import a CA":         {"rotate", "--cert", ""},
		"no private key":         {"create", "--cert", cert},
		"--csr is required":      {"issue", "d1"},
		"no CERTIFICATE REQUEST": {"issue", "d1", "--csr", cert},
		"for --valid":            {"issue", "d1", "--csr", cert, "--valid", "90"},
		"for --expiring":         {"certificates", "--expiring", "soon"},
	} {
		if code, _, stderr := (cmdtest.Shell{}).Run(t, append([]string{"ca"}, args...)...); code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%q: exit code %d, %s", args, code, stderr)
		}
	}
}

func TestTheCAIssuesAndRevokesAfterARestore(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	if code, _, stderr := n.Run(t, "", "enrollment-group", "create", "early", "--issue-certificates"); code != cli.ExitDone || !strings.Contains(stderr, "gemello ca create") {
		t.Errorf("an enrollment group that issues without a CA: exit code %d, %s", code, stderr)
	}
	current := func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	}
	root := catest.NewCompanyCA(t, "root", nil, nil, current)
	company := catest.NewCompanyCA(t, "devices", root, nil, current)
	csr := configtest.File(t, "file", string(catest.CSR(catest.Key(), "other")))
	issue := func(id, valid string) []*x509.Certificate {
		t.Helper()
		return catest.Must(textfile.Certificates([]byte(n.Must(t, "ca", "issue", id, "--csr", csr, "--valid", valid))))
	}
	want := func(text string, args ...string) {
		t.Helper()
		if got := n.Must(t, args...); !strings.Contains(got, text) {
			t.Errorf("%q lacks %q:\n%s", args, text, got)
		}
	}

	want("CN=devices", "ca", "create", "--cert", configtest.File(t, "file", company.PEM()), "--key", configtest.File(t, "file", company.KeyPEM()), "--chain", configtest.File(t, "file", root.PEM()))
	for _, id := range []string{"soon", "stolen"} {
		n.Must(t, "device", "create", id)
		if chain := issue(id, "5d"); len(chain) != 3 || chain[0].Subject.CommonName != id || chain[0].CheckSignatureFrom(company.Certificate) != nil {
			t.Errorf("%s got a chain of %d for %v", id, len(chain), chain[0].Subject)
		}
	}
	want(`the name "other"`, "refusals")
	want("retired", "ca", "rotate")
	n.Must(t, "ca", "revoke", "stolen")
	want("rotate device-ca/", "audit")
	before, backup := n.Must(t, "ca", "show", "--pem"), filepath.Join(dir, "hub.backup")
	n.Must(t, "backup", backup, "--with-key")
	n.Stop()
	if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", backup, "--data", filepath.Join(dir, "to"), "--partitions", "3"); code != cli.ExitDone {
		t.Fatal(stderr)
	}

	n = cmdtest.StartNode(t, filepath.Join(dir, "to"), "--log.partitions", "3")
	n.Must(t, "device", "list") // waits until all partitions answer
	want(before, "ca", "show", "--pem")
	if code, _, stderr := n.Run(t, "", "ca", "issue", "stolen", "--csr", csr); code == cli.ExitDone || !strings.Contains(stderr, "unrevoke") {
		t.Errorf("a revoked device: exit code %d, %s", code, stderr)
	}
	want("stolen", "ca", "certificates", "--revoked")
	n.Must(t, "ca", "unrevoke", "stolen")
	if err := issue("stolen", "90d")[0].CheckSignatureFrom(catest.Must(textfile.Certificates([]byte(before)))[0]); err != nil {
		t.Error(err)
	}
	var expiring []certificateapi.Holder
	if err := json.Unmarshal([]byte(n.Must(t, "ca", "certificates", "--expiring", "30d", "--json")), &expiring); err != nil || len(expiring) != 1 || expiring[0].DeviceID != "soon" {
		t.Errorf("the expiring certificates are %v, %v", expiring, err)
	}
}
