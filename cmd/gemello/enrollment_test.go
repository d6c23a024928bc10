package main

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

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestMistakesInProvisioningCommandsNeverReachTheNode(t *testing.T) {
	f := newFakeAdmin(t)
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
		code, stdout, stderr := f.run(t, "", strings.Fields(line)...)
		wantOneLine(t, code, exitUsage, stdout, stderr, want)
		if strings.Contains(stderr, "s3c") {
			t.Errorf("%s: the error has the secret: %s", line, stderr)
		}
	}
	if len(f.calls) != 0 {
		t.Errorf("the node received %q", f.calls)
	}
}

// expect runs a command whose words are separated by blanks, and checks its exit code. Each part must
// be in its output, unless the part begins with "!": then it must not.
func (n *testNode) expect(t *testing.T, code int, stdin, line string, parts ...string) string {
	t.Helper()
	got, stdout, stderr := n.run(t, stdin, strings.Fields(line)...)
	if got != code {
		t.Errorf("%s: exit code %d, want %d\n%s%s", line, got, code, stdout, stderr)
	}
	text := strings.Join(strings.Fields(stdout+stderr), " ")
	for _, part := range parts {
		if part, absent := strings.CutPrefix(part, "!"); strings.Contains(text, part) == absent {
			t.Errorf("%s: want %q to be present: %t\n%s%s", line, part, !absent, stdout, stderr)
		}
	}
	return stdout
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
	n := startTestNode(t, filepath.Join(dir, "a"), "--listeners.amqps=", "--hostnames", "localhost")
	other := startTestNode(t, filepath.Join(dir, "b"), "--listeners.amqps=", "--hostnames", "127.0.0.1")
	n.must(t, "enrollment", "list") // waits for the partitions
	other.must(t, "enrollment", "list")

	t.Run("an update changes only what is given", func(t *testing.T) {
		n.expect(t, exitDone, movedKey, `enrollment create Pump --primary-key - --device-id p1 --tags {"a":1} --desired {"b":2} --edge `+
			"--reprovision reset --webhook https://hooks.invalid/a?code=s3c", "created enrollment Pump", "!"+movedKey)
		n.expect(t, exitFailed, "", "enrollment create pump", "already exists")
		var updates sync.WaitGroup
		for _, flag := range []string{"--disabled", `--tags {"c":3}`, "--reprovision never", "--hubs LOCALHOST"} {
			updates.Go(func() { n.expect(t, exitDone, "", "enrollment update pump "+flag) })
		}
		updates.Wait()
		n.expect(t, exitDone, "", "enrollment show pump", "device p1 status disabled", `edge yes tags {"c":3} desired {"b":2}`,
			"reprovision never allocation custom hubs localhost webhook https://hooks.invalid/", "!s3c", "!"+movedKey)
		n.expect(t, exitDone, "", "enrollment show pump --json", movedKey, "code=s3c")
		n.expect(t, exitFailed, "", "enrollment update pump --hubs elsewhere", `"elsewhere" is not linked; choose from localhost`)
		n.expect(t, exitFailed, "", "enrollment update pump --secondary-certificate meter.pem", "add --certificate")
		n.expect(t, exitDone, "", "enrollment update pump --disabled=false --allocation static --json", `"enabled"`, movedKey, "!webhookUrl")
		n.expect(t, exitFailed, "", "enrollment update missing --edge", "not found")
	})

	t.Run("certificates", func(t *testing.T) {
		n.expect(t, exitDone, "", "enrollment create meter --certificate meter.pem", "!warning")
		n.expect(t, exitDone, "", "enrollment-group create meters --certificate ca.pem")
		n.expect(t, exitDone, "", "enrollment-group update meters --secondary-certificate next-ca.pem")
		n.expect(t, exitDone, "", "enrollment-group show meters", "certificate CN=factory", "secondary certificate CN=next")
		n.expect(t, exitDone, "", "enrollment-group update meters --secondary-certificate= --json", "CN=factory", "!CN=next")
		n.expect(t, exitFailed, "", "enrollment-group key meters m1")
	})

	t.Run("a device of a group registers", func(t *testing.T) {
		n.expect(t, exitDone, "", "provisioning set --id-scope 0ne00A1B2C3")
		n.expect(t, exitDone, "", "provisioning show --json", `"idScope": "0ne00A1B2C3"`, `"hostName": "localhost"`)
		n.expect(t, exitDone, "", "enrollment-group create sensors --adopt-existing --hubs localhost --primary-key "+movedKey)
		groupKey, _ := base64.StdEncoding.DecodeString(movedKey)
		mac := hmac.New(sha256.New, groupKey)
		mac.Write([]byte("S1"))
		if got := n.expect(t, exitDone, "", "enrollment-group key sensors S1"); got != base64.StdEncoding.EncodeToString(mac.Sum(nil))+"\n" {
			t.Errorf("key printed %q", got)
		}
		n.register(t, "S1", strings.TrimSpace(n.must(t, "enrollment-group", "key", "sensors", "S1")))
		n.expect(t, exitDone, "", "device show S1", "registered as S1, by enrollment group sensors (symmetricKey)")
		n.expect(t, exitDone, "", "registration list --group sensors", "S1 assigned sensors S1 localhost")
		n.expect(t, exitDone, "", "registration list --group meters", "!S1")
		n.expect(t, exitDone, "", "registration delete s1", "deleted 1 registration")
		n.expect(t, exitFailed, "", "registration show s1", "not found")
		n.requestRegistration(t, "Stranger", movedKey)
		n.expect(t, exitDone, "", "refusals stranger", "registrations/Stranger")
	})

	t.Run("an export lets the same devices register on another hub", func(t *testing.T) {
		n.expect(t, exitDone, "", "enrollment-group export groups.txt", "exported 2 enrollment groups")
		other.expect(t, exitDone, "", "provisioning set --id-scope 0ne00A1B2C3")
		other.expect(t, exitFailed, "", "enrollment import groups.txt", "gemello enrollment-group import")
		other.expect(t, exitDone, "", "enrollment-group import groups.txt", "imported 2 enrollment groups, 0 unchanged", "!warning")
		other.expect(t, exitDone, "", "enrollment-group import groups.txt", "imported 0 enrollment groups, 2 unchanged")
		other.expect(t, exitDone, n.must(t, "enrollment", "export"), "enrollment import", "imported 2 enrollments", "!warning")
		other.expect(t, exitDone, "", "enrollment list --limit 1 --after meter", "Pump enabled symmetricKey never static 127.0.0.1", "!meter")
		other.register(t, "s2", strings.TrimSpace(n.must(t, "enrollment-group", "key", "sensors", "s2")))
		other.register(t, "pump", movedKey)
		n.expect(t, exitDone, "", "enrollment export --no-keys", "Pump", "!"+movedKey)
	})

	t.Run("an import from Azure", func(t *testing.T) {
		const list = `[
  {"registrationId": "az-1", "attestation": {"type": "symmetricKey", "symmetricKey": null}, "allocationPolicy": "static", "iotHubs": ["h.azure-devices.net"]},
  {"registrationId": "az 2", "attestation": {"type": "symmetricKey"}},
  {"registrationId": 3}
]`
		other.expect(t, exitFailed, list, "enrollment import --refused refused.txt", "imported 1 enrollments, 0 unchanged, 2 failed", `line 3: "az 2"`, "line 4:",
			"line 2 has no keys", `line 2 names the hub "h.azure-devices.net", which is not linked`)
		if refused, err := os.ReadFile("refused.txt"); !strings.HasPrefix(string(refused), `{"line":3,"registrationId":"az 2"`) {
			t.Errorf("refused.txt: %s (%v)", refused, err)
		}
		other.expect(t, exitFailed, list, "enrollment import --update --hubs=", "imported 1 enrollments", "!not linked")
		other.expect(t, exitDone, "", "enrollment show az-1", "allocation hashed", "!azure")

		other.expect(t, exitDone, "", "enrollment-group delete meters sensors", "deleted 2 enrollment groups")
		group := fmt.Sprintf(`{"enrollmentGroupId":"meters","attestation":{"type":"x509","x509":{"signingCertificates":{"primary":{"info":{"sha256Thumbprint":"%X"}}}}}}`,
			sha256.Sum256(ca.Cert.Raw))
		other.expect(t, exitFailed, group, "enrollment-group import", "with --certificate")
		other.expect(t, exitFailed, group, "enrollment-group import --certificate next-ca.pem", "1 failed")
		other.expect(t, exitDone, group, "enrollment-group import --certificate next-ca.pem --certificate ca.pem", "imported 1")
	})

	t.Run("linked hubs", func(t *testing.T) {
		_, policy, _ := strings.Cut(other.must(t, "connection-string", "--policy", "iothubowner"), ";")
		link := fmt.Sprintf("HostName=127.0.0.1:%d;%s", other.info.Ports["https"], policy)
		n.expect(t, exitDone, link, "linked-hub add - --weight 3 --hub-ca "+other.info.CA, "linked hub 127.0.0.1 with weight 3", "!warning")
		n.expect(t, exitDone, "", "linked-hub update 127.0.0.1 --networks 10.1.0.0/16,10.2.0.0/16")
		n.expect(t, exitDone, "", "linked-hub update localhost --weight 0")
		n.expect(t, exitDone, "", "linked-hub list", "localhost 0 - (this hub)", "127.0.0.1 3 10.1.0.0/16,10.2.0.0/16 iothubowner")
		n.expect(t, exitDone, "", "linked-hub delete 127.0.0.1")
		n.expect(t, exitDone, "", "linked-hub list --json", "!127.0.0.1")
	})
}

// requestRegistration sends a device's request to register over HTTPS, and returns the status.
func (n *testNode) requestRegistration(t *testing.T, id, key string) int {
	t.Helper()
	trust, err := clientTLS(n.info.CA)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := credential.ParseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	resource := "0ne00A1B2C3/registrations/" + id
	target := fmt.Sprintf("https://%s:%d/%s/register?api-version=2019-03-31", n.info.Hostnames[0], n.info.Ports["https"], resource)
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
func (n *testNode) register(t *testing.T, id, key string) {
	t.Helper()
	if status := n.requestRegistration(t, id, key); status != http.StatusAccepted {
		t.Fatalf("%s: status %d\n%s", id, status, n.must(t, "refusals"))
	}
	hubtest.Eventually(t, id+" is assigned", func() bool {
		return strings.Contains(n.must(t, "registration", "show", id, "--json"), `"status": "assigned"`)
	})
}
