package accesscmd_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
)

func TestTrustNamesEverySDKAndSystemWithTheRealPath(t *testing.T) {
	ca := configtest.File(t, "ca.pem", "x")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "trust", "--ca", ca)
	if code != cli.ExitDone {
		t.Fatal(stderr)
	}
	for _, part := range []string{
		"NODE_EXTRA_CA_CERTS=" + ca, "ca: require('fs')", "server_verification_cert", "SSL_CERT_FILE=" + ca, "certifi",
		"keytool -importcert", "a dot", "update-ca-certificates", "update-ca-trust", "security add-trusted-cert",
		"certutil -addstore", "Firmware", "mosquitto",
	} {
		if !strings.Contains(stdout, part) {
			t.Errorf("no %q in\n%s", part, stdout)
		}
	}
}

func TestTrustAsJSONAndByRunFile(t *testing.T) {
	ca := configtest.File(t, "ca.pem", "x")
	dir := t.TempDir()
	if err := (&datadir.Dir{Path: dir}).WriteRunInfo(&datadir.RunInfo{CA: ca, Hostnames: []string{"h"}}); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "trust", "--json", "--data", dir)
	var out struct {
		CA        string
		Hostnames []string
		Steps     []struct {
			For   string
			Lines []string
		}
	}
	if err := json.Unmarshal([]byte(stdout), &out); err != nil || code != cli.ExitDone || out.CA != ca || len(out.Hostnames) != 1 || len(out.Steps) < 10 {
		t.Errorf("code %d, stderr %q, %v, %+v", code, stderr, err, out)
	}
	if err := (&datadir.Dir{Path: dir}).WriteRunInfo(&datadir.RunInfo{}); err != nil {
		t.Fatal(err)
	}
	if code, stdout, _ := (cmdtest.Shell{}).Run(t, "trust", "--data", dir); code != cli.ExitDone || !strings.Contains(stdout, "If a public CA issued") {
		t.Errorf("code %d, stdout %q", code, stdout)
	}
}
