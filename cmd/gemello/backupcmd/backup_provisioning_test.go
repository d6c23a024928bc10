package backupcmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/pause"
)

// wantAssignment registers a device over HTTPS, and checks what the assignment did.
func wantAssignment(t *testing.T, n *cmdtest.Node, scope, id string, key credential.Key, substatus string) {
	t.Helper()
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	trust.ServerName = "localhost"
	client := register.Client{
		Scope: scope, Protocol: register.HTTPS, TLS: trust, RetryFor: hubtest.Patience,
		Address: func() (string, error) { return fmt.Sprint("127.0.0.1:", n.Info.Ports["https"]), nil },
		Sleep:   func(ctx context.Context, _ time.Duration) bool { return pause.For(ctx, 20*time.Millisecond) },
	}
	if got, err := client.Register(t.Context(), register.Device{ID: id, Key: key}); err != nil || got.Substatus != substatus {
		t.Fatalf("%s: %+v, %v; want %s", id, got, err, substatus)
	}
}

func TestTheSameDevicesRegisterAfterARestore(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	from := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	key, err := credential.ParseKey(cmdtest.MovedKey)
	if err != nil {
		t.Fatal(err)
	}
	var lines strings.Builder
	for i := range 50 {
		fmt.Fprintf(&lines, `{"registrationId":"Meter-%d","attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q,"secondaryKey":%[2]q}},`+
			`"initialTwin":{"tags":{"n":%[1]d}}}`+"\n", i, cmdtest.MovedKey)
	}
	const scope = "0ne00A1B2C3"
	from.Must(t, "provisioning", "set", "--id-scope", scope)
	from.Must(t, "enrollment", "list") // waits until all partitions answer
	if code, _, stderr := from.Run(t, lines.String(), "enrollment", "import"); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	from.Must(t, "enrollment", "update", "meter-3", "--disabled")
	from.Must(t, "enrollment", "delete", "meter-4")
	from.Must(t, "enrollment-group", "create", "Pumps", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	from.Must(t, "linked-hub", "update", "localhost", "--weight", "3")
	wantAssignment(t, from, scope, "Meter-1", key, enrollment.InitialAssignment)
	for _, id := range []string{"pump-1", "pump-2"} {
		wantAssignment(t, from, scope, id, key.Derive(id), enrollment.InitialAssignment)
	}
	from.Must(t, "registration", "delete", "pump-2")

	trail := from.Must(t, "audit")
	for _, change := range []string{
		"change idScope/" + scope, "create enrollments/meter-49", "change enrollments/meter-3", "delete enrollments/meter-4",
		"create enrollmentGroups/pumps", "assigned registrations/pump-1", "delete registrations/pump-2",
	} {
		if !strings.Contains(trail, change+"\n") {
			t.Errorf("the audit trail lacks %q:\n%s", change, trail)
		}
	}
	if ofDevice := from.Must(t, "audit", "--device", "pump-1"); strings.Count(ofDevice, "\n") != 1 {
		t.Errorf("the device was changed once, but its audit trail is\n%s", ofDevice)
	}

	everything := func(n *cmdtest.Node) string {
		return n.Must(t, "enrollment", "export") + n.Must(t, "enrollment-group", "export") + n.Must(t, "registration", "list", "--json") +
			n.Must(t, "registration", "list", "--group", "pumps", "--json") + n.Must(t, "linked-hub", "list", "--json")
	}
	// change returns the etags that an enrollment and a group get from an update.
	change := func(n *cmdtest.Node) (etags [2]struct{ ETag string }) {
		for i, object := range [][2]string{{"enrollment", "meter-5"}, {"enrollment-group", "pumps"}} {
			if err := json.Unmarshal([]byte(n.Must(t, object[0], "update", object[1], "--edge", "--json")), &etags[i]); err != nil {
				t.Fatal(err)
			}
		}
		return etags
	}
	file, data, before := filepath.Join(dir, "hub.backup"), filepath.Join(dir, "to"), everything(from)
	from.Must(t, "backup", file, "--with-key")
	lost := change(from)
	from.Stop()
	if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", file, "--data", data); code != cli.ExitDone {
		t.Fatal(stderr)
	}

	to := cmdtest.StartNode(t, data)
	if after := everything(to); after != before {
		t.Errorf("before the backup:\n%s\nafter the restore:\n%s", before, after)
	}
	if etags := change(to); etags[0] == lost[0] || etags[1] == lost[1] {
		t.Errorf("the restored hub repeats an etag: %v and %v", lost, etags)
	}
	wantAssignment(t, to, scope, "Meter-1", key, enrollment.SameAssignment)
	wantAssignment(t, to, scope, "pump-1", key.Derive("pump-1"), enrollment.SameAssignment)
	wantAssignment(t, to, scope, "Meter-2", key, enrollment.InitialAssignment)
	if twin := to.Must(t, "twin", "get", "Meter-2"); !strings.Contains(twin, `"n": 2`) {
		t.Errorf("the device lacks its initial twin: %s", twin)
	}
}
