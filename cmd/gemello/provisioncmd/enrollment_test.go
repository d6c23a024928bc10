package provisioncmd_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestMistakesInProvisioningCommandsNeverReachTheNode(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for line, want := range map[string]string{
		"provisioning set":                                                   "--id-scope is required",
		"enrollment show .":                                                  "not a valid ID",
		"enrollment create a --allocation static":                            "requires --hubs",
		"enrollment update a":                                                "nothing to change",
		"enrollment create a --certificate=":                                 "--certificate is empty",
		"enrollment create a --certificate missing.pem":                      "missing.pem",
		"enrollment create a --certificate a.pem --primary-key AAAA":         "either keys or certificates",
		"enrollment create a --secondary-certificate a.pem":                  "requires --certificate",
		"enrollment create a --endorsement-key AAAA":                         "neither the name of a file nor a key",
		"enrollment create a --reprovision keep":                             "use migrate, reset or never",
		"enrollment create a --allocation custom":                            "requires --webhook",
		"enrollment create a --allocation hashed --webhook https://a/?k=s3c": "use --allocation custom",
		"enrollment create a --tags [1]":                                     "use a JSON object",
		"enrollment create a --tags - --primary-key -":                       "only one flag can read standard input",
		"enrollment create a --adopt-existing":                               "unknown flag",
		"enrollment-group create a --device-id d":                            "unknown flag",
		"enrollment-group create a --valid 90d":                              "--valid requires --issue-certificates",
		"enrollment create a --issue-certificates --valid 9s":                "from 10s to",
		"enrollment update a --issue-certificates=false --valid 1d":          "--valid requires --issue-certificates",
		"enrollment import missing.txt":                                      "cannot read the input",
		"linked-hub add HostName=a;SharedAccessKey=s3c --weight -1":          "--weight",
		"linked-hub add -":                                                   "empty",
		"linked-hub update a":                                                "nothing to change",
	} {
		code, stdout, stderr := f.Run(t, "", strings.Fields(line)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
		if strings.Contains(stderr, "s3c") {
			t.Errorf("%s: the error has the secret: %s", line, stderr)
		}
	}
	if len(f.Calls) != 0 {
		t.Errorf("the node received %q", f.Calls)
	}
}

func TestProvisioningFromAShell(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	dir := t.TempDir()
	t.Chdir(dir)
	ca := (*pkitest.Signer)(nil).Sign(t, "factory", true)
	pkitest.WriteFile(t, "ca.pem", ca.PEM())
	pkitest.WriteFile(t, "next-ca.pem", ca.Sign(t, "next", true).PEM())
	pkitest.WriteFile(t, "meter.pem", ca.Sign(t, "meter", false).PEM())
	n := cmdtest.StartNode(t, filepath.Join(dir, "a"), "--listeners.amqps=", "--hostnames", "localhost")
	other := cmdtest.StartNode(t, filepath.Join(dir, "b"), "--listeners.amqps=", "--hostnames", "127.0.0.1")
	n.Must(t, "enrollment", "list") // waits for the partitions
	other.Must(t, "enrollment", "list")

	t.Run("an update changes only what is given", func(t *testing.T) {
		n.Expect(t, cli.ExitDone, cmdtest.MovedKey, `enrollment create Pump --primary-key - --device-id p1 --tags {"a":1} --desired {"b":2} --edge `+
			"--reprovision reset --webhook https://hooks.invalid/a?code=s3c", "created enrollment Pump", "!"+cmdtest.MovedKey)
		n.Expect(t, cli.ExitFailed, "", "enrollment create pump", "already exists")
		var updates sync.WaitGroup
		for _, flag := range []string{"--disabled", `--tags {"c":3}`, "--reprovision never", "--hubs LOCALHOST"} {
			updates.Go(func() { n.Expect(t, cli.ExitDone, "", "enrollment update pump "+flag) })
		}
		updates.Wait()
		n.Expect(t, cli.ExitDone, "", "enrollment show pump", "device p1 status disabled", `edge yes tags {"c":3} desired {"b":2}`,
			"reprovision never allocation custom hubs localhost webhook https://hooks.invalid/", "!s3c", "!"+cmdtest.MovedKey)
		n.Expect(t, cli.ExitDone, "", "enrollment show pump --json", cmdtest.MovedKey, "code=s3c")
		n.Expect(t, cli.ExitFailed, "", "enrollment update pump --hubs elsewhere", `"elsewhere" is not linked; choose from localhost`)
		n.Expect(t, cli.ExitFailed, "", "enrollment update pump --secondary-certificate meter.pem", "add --certificate")
		n.Expect(t, cli.ExitDone, "", "enrollment update pump --disabled=false --allocation static --json", `"enabled"`, cmdtest.MovedKey, "!webhookUrl")
		n.Expect(t, cli.ExitFailed, "", "enrollment update missing --edge", "not found")
	})

	t.Run("certificates", func(t *testing.T) {
		n.Expect(t, cli.ExitDone, "", "enrollment create meter --certificate meter.pem", "!warning")
		n.Expect(t, cli.ExitDone, "", "enrollment-group create meters --certificate ca.pem")
		n.Expect(t, cli.ExitDone, "", "enrollment-group update meters --secondary-certificate next-ca.pem")
		n.Expect(t, cli.ExitDone, "", "enrollment-group show meters", "certificate CN=factory", "secondary certificate CN=next")
		n.Expect(t, cli.ExitDone, "", "enrollment-group update meters --secondary-certificate= --json", "CN=factory", "!CN=next")
		n.Expect(t, cli.ExitFailed, "", "enrollment-group key meters m1")
	})

	t.Run("a device of a group registers", func(t *testing.T) {
		n.Expect(t, cli.ExitDone, "", "provisioning set --id-scope 0ne00A1B2C3")
		n.Expect(t, cli.ExitDone, "", "provisioning show --json", `"idScope": "0ne00A1B2C3"`, `"hostName": "localhost"`)
		n.Expect(t, cli.ExitDone, "", "enrollment-group create sensors --adopt-existing --hubs localhost --primary-key "+cmdtest.MovedKey)
		groupKey, _ := base64.StdEncoding.DecodeString(cmdtest.MovedKey)
		mac := hmac.New(sha256.New, groupKey)
		mac.Write([]byte("S1"))
		if got := n.Expect(t, cli.ExitDone, "", "enrollment-group key sensors S1"); got != base64.StdEncoding.EncodeToString(mac.Sum(nil))+"\n" {
			t.Errorf("key printed %q", got)
		}
		register(t, n, "S1", strings.TrimSpace(n.Must(t, "enrollment-group", "key", "sensors", "S1")))
		n.Expect(t, cli.ExitDone, "", "device show S1", "registered as S1, by enrollment group sensors (symmetricKey)")
		n.Expect(t, cli.ExitDone, "", "registration list --group sensors", "S1 assigned sensors S1 localhost")
		n.Expect(t, cli.ExitDone, "", "registration list --group meters", "!S1")
		n.Expect(t, cli.ExitDone, "", "registration delete s1", "deleted 1 registration")
		n.Expect(t, cli.ExitFailed, "", "registration show s1", "not found")
		requestRegistration(t, n, "Stranger", cmdtest.MovedKey)
		n.Expect(t, cli.ExitDone, "", "refusals stranger", "registrations/Stranger")
	})

	t.Run("an export lets the same devices register on another hub", func(t *testing.T) {
		n.Expect(t, cli.ExitDone, "", "enrollment-group export groups.txt", "exported 2 enrollment groups")
		other.Expect(t, cli.ExitDone, "", "provisioning set --id-scope 0ne00A1B2C3")
		other.Expect(t, cli.ExitFailed, "", "enrollment import groups.txt", "gemello enrollment-group import")
		other.Expect(t, cli.ExitDone, "", "enrollment-group import groups.txt", "imported 2 enrollment groups, 0 unchanged", "!warning")
		other.Expect(t, cli.ExitDone, "", "enrollment-group import groups.txt", "imported 0 enrollment groups, 2 unchanged")
		other.Expect(t, cli.ExitDone, n.Must(t, "enrollment", "export"), "enrollment import", "imported 2 enrollments", "!warning")
		other.Expect(t, cli.ExitDone, "", "enrollment list --limit 1 --after meter", "Pump enabled symmetricKey never static 127.0.0.1", "!meter")
		register(t, other, "s2", strings.TrimSpace(n.Must(t, "enrollment-group", "key", "sensors", "s2")))
		register(t, other, "pump", cmdtest.MovedKey)
		n.Expect(t, cli.ExitDone, "", "enrollment export --no-keys", "Pump", "!"+cmdtest.MovedKey)
	})

	t.Run("an import from Azure", func(t *testing.T) {
		const list = `[
  {"registrationId": "az-1", "attestation": {"type": "symmetricKey", "symmetricKey": null}, "allocationPolicy": "static", "iotHubs": ["h.azure-devices.net"]},
  {"registrationId": "az 2", "attestation": {"type": "symmetricKey"}},
  {"registrationId": 3}
]`
		other.Expect(t, cli.ExitFailed, list, "enrollment import --refused refused.txt", "imported 1 enrollments, 0 unchanged, 2 failed", `line 3: "az 2"`, "line 4:",
			"line 2 has no keys", `line 2 names the hub "h.azure-devices.net", which is not linked`)
		if refused, err := os.ReadFile("refused.txt"); !strings.HasPrefix(string(refused), `{"line":3,"registrationId":"az 2"`) {
			t.Errorf("refused.txt: %s (%v)", refused, err)
		}
		other.Expect(t, cli.ExitFailed, list, "enrollment import --update --hubs=", "imported 1 enrollments", "!not linked")
		other.Expect(t, cli.ExitDone, "", "enrollment show az-1", "allocation hashed", "!azure")

		other.Expect(t, cli.ExitDone, "", "enrollment-group delete meters sensors", "deleted 2 enrollment groups")
		group := fmt.Sprintf(`{"enrollmentGroupId":"meters","attestation":{"type":"x509","x509":{"signingCertificates":{"primary":{"info":{"sha256Thumbprint":"%X"}}}}}}`,
			sha256.Sum256(ca.Cert.Raw))
		other.Expect(t, cli.ExitFailed, group, "enrollment-group import", "with --certificate")
		other.Expect(t, cli.ExitFailed, group, "enrollment-group import --certificate next-ca.pem", "1 failed")
		other.Expect(t, cli.ExitDone, group, "enrollment-group import --certificate next-ca.pem --certificate ca.pem", "imported 1")
	})

	t.Run("linked hubs", func(t *testing.T) {
		_, policy, _ := strings.Cut(other.Must(t, "connection-string", "--policy", "iothubowner"), ";")
		link := fmt.Sprintf("HostName=127.0.0.1:%d;%s", other.Info.Ports["https"], policy)
		n.Expect(t, cli.ExitDone, link, "linked-hub add - --weight 3 --hub-ca "+other.Info.CA, "linked hub 127.0.0.1 with weight 3", "!warning")
		n.Expect(t, cli.ExitDone, "", "linked-hub update 127.0.0.1 --networks 10.1.0.0/16,10.2.0.0/16")
		n.Expect(t, cli.ExitDone, "", "linked-hub update localhost --weight 0")
		n.Expect(t, cli.ExitDone, "", "linked-hub list", "localhost 0 - (this hub)", "127.0.0.1 3 10.1.0.0/16,10.2.0.0/16 iothubowner")
		n.Expect(t, cli.ExitDone, "", "linked-hub delete 127.0.0.1")
		n.Expect(t, cli.ExitDone, "", "linked-hub list --json", "!127.0.0.1")
	})
}

// requestRegistration sends a device's request to register over HTTPS, and returns the status.
func requestRegistration(t *testing.T, n *cmdtest.Node, id, key string) int {
	t.Helper()
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := credential.ParseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	resource := "0ne00A1B2C3/registrations/" + id
	target := fmt.Sprintf("https://%s:%d/%s/register?api-version=2019-03-31", n.Info.Hostnames[0], n.Info.Ports["https"], resource)
	r, err := http.NewRequestWithContext(t.Context(), "PUT", target, strings.NewReader(`{"registrationId":"`+id+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", credential.Sign(resource, time.Now().Add(time.Hour), parsed, "registration"))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}, Timeout: hubtest.Patience}
	resp, err := client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

// register registers a device, and waits until it is assigned.
func register(t *testing.T, n *cmdtest.Node, id, key string) {
	t.Helper()
	if status := requestRegistration(t, n, id, key); status != http.StatusAccepted {
		t.Fatalf("%s: status %d\n%s", id, status, n.Must(t, "refusals"))
	}
	hubtest.Eventually(t, id+" is assigned", func() bool {
		return strings.Contains(n.Must(t, "registration", "show", id, "--json"), `"status": "assigned"`)
	})
}
