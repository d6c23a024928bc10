package backupcmd_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/backupcmd"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/backupfile"
)

// Whoever can change a backup can make its checksums, too.
func TestARestoreWritesOnlyTheFilesThatBackupsHave(t *testing.T) {
	for _, c := range []struct {
		name    string
		withKey bool
		ok      bool
	}{
		{datadir.HubKeyFile, true, true}, {"pki/ca.pem", true, true}, {"pki/server.key", true, true},
		{datadir.HubKeyFile, false, false}, {"pki/ca.pem", false, false},
		{"admin.token", true, false}, {"admin.token", false, false}, {"hub.id", true, false}, {"log/x", true, false},
		{"../hub.key", true, false}, {"pki/../admin.token", true, false}, {"pki/..", true, false}, {"pki/", true, false},
		{"pki/a/b", true, false}, {`pki/..\admin.token`, true, false}, {"/etc/x", true, false}, {"", true, false},
	} {
		dir := t.TempDir()
		h := &backupfile.Header{Hub: "h", HubID: "07", Partitions: 1, WithKey: c.withKey, Positions: []backupfile.Position{{}}}
		err := (&backupcmd.RestoreTarget{Dir: dir}).WriteFile(h, c.name, []byte("x"))
		if (err == nil) != c.ok {
			t.Errorf("%q, with key %v: %v", c.name, c.withKey, err)
		}
		if entries, _ := os.ReadDir(dir); !c.ok && len(entries) > 0 {
			t.Errorf("%q was written: %v", c.name, entries)
		}
		var made bytes.Buffer
		w, err := backupfile.NewWriter(&made, h, []byte("k"))
		if err == nil {
			err = w.Add(&backupfile.Entry{Kind: backupfile.KindFile, Key: c.name, Value: []byte("x")})
		}
		if err == nil {
			_, err = w.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		code, _, stderr := cmdtest.Shell{}.Run(t, "backup", "verify", configtest.File(t, "made", made.String()))
		if (code == cli.ExitDone) != c.ok || !c.ok && !strings.Contains(stderr, "may have been tampered with") {
			t.Errorf("verify of %q, with key %v: %d %s", c.name, c.withKey, code, stderr)
		}
	}
}

// A hub's key tells a backup of that hub from one that somebody else made.
func TestABackupIsCheckedAgainstTheHubsKey(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	own, with := filepath.Join(dir, "own"), filepath.Join(dir, "with")
	n.Must(t, "backup", own)
	n.Must(t, "backup", with, "--with-key")
	key := filepath.Join(n.Data, datadir.HubKeyFile)
	other := configtest.File(t, "other.key", strings.Repeat("ab", 32))
	first := configtest.File(t, "first", "")
	b, err := os.ReadFile(own)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(first, firstVersion(t, b), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		file, key        string
		verify, restored int
		says             string
	}{
		{own, key, cli.ExitDone, cli.ExitDone, ""}, {with, key, cli.ExitDone, cli.ExitDone, ""},
		{own, other, cli.ExitFailed, cli.ExitFailed, "a different hub key"}, {with, other, cli.ExitFailed, cli.ExitFailed, "a different hub key"},
		{first, key, cli.ExitFailed, cli.ExitDone, "unsigned format"},
	} {
		if code, _, stderr := (cmdtest.Shell{}).Run(t, "backup", "verify", c.file, "--key-file", c.key); code != c.verify || !strings.Contains(stderr, c.says) {
			t.Errorf("%d: verify: %d %s", i, code, stderr)
		}
		to := filepath.Join(dir, fmt.Sprint("to", i))
		code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", c.file, "--key-file", c.key, "--data", to)
		if code != c.restored || !strings.Contains(stderr, c.says) {
			t.Errorf("%d: restore: %d %s", i, code, stderr)
		}
		if _, err := os.Stat(to); (err == nil) != (c.restored == cli.ExitDone) {
			t.Errorf("%d: the directory: %v", i, err)
		}
	}
}

// firstVersion turns a backup into one of version 1, which has no seal.
func firstVersion(t *testing.T, b []byte) []byte {
	t.Helper()
	const seal, crc, sum = 32, 4, 32
	end := len(b) - crc - seal - sum - 24 - 5
	b = append(slices.Clone(b[:end]), b[end:len(b)-crc-seal]...)
	b[len("gemello backup ")] = '1'
	b[end+4] = 24 + sum
	digest := sha256.Sum256(b[:end])
	copy(b[len(b)-sum:], digest[:])
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[end:], crc32.MakeTable(crc32.Castagnoli)))
}

// All that the hub keeps of its devices comes back, not their twins alone.
func TestARestoredHubHasItsQueuesAndJobs(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d1")
	n.Must(t, "device", "create", "d1", "--module", "m1")
	n.Must(t, "command", "send", "d1", "--body", "for the device", "--ack", "full", "--message-id", "c1")
	n.Must(t, "command", "send", "d1", "--module", "m1", "--body", "for the module", "--message-id", "c2")
	n.Must(t, "command", "send", "d1", "--module", "m1", "--body", "x", "--ack", "full", "--message-id", "c3")
	n.Must(t, "device", "create", "d2")
	n.Must(t, "command", "send", "d2", "--body", "ended", "--ack", "full", "--message-id", "c4")
	n.Must(t, "command", "purge", "d2")
	n.Must(t, "job", "create-twin", "j1", "--tags", `{"job":1}`)
	hubtest.Eventually(t, "the end of the job", func() bool { return strings.Contains(n.Must(t, "job", "show", "j1"), "completed") })
	n = n.Restored(t)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"command", "list", "d1"}, `"messageId": "c1"`},
		{[]string{"command", "list", "d1", "--module", "m1"}, `"messageId": "c2"`},
		{[]string{"command", "purge", "d1", "--module", "m1"}, `"totalMessagesPurged": 2`},
		{[]string{"command", "purge", "d1", "--module", "m1"}, `"moduleId": "m1"`},
		{[]string{"command", "purge", "d1"}, `"totalMessagesPurged": 1`},
		{[]string{"job", "show", "j1"}, "completed"},
		{[]string{"twin", "get", "d1"}, `"job": 1`},
	} {
		if got := n.Must(t, c.args...); !strings.Contains(got, c.want) {
			t.Errorf("%v: %s lacks %s", c.args, got, c.want)
		}
	}
	if b := n.Request(t, []string{"--policy", "iothubowner"}, "GET", "/messages/serviceBound/feedback", ""); !strings.Contains(b, `"c4"`) && !strings.Contains(b, `"c3"`) {
		t.Errorf("feedback %s", b)
	}
}

// The history of a restored device begins with what the backup had, at the time of
// the backup. What was before it is gone, and said to be.
func TestTheHistoryOfARestoredDeviceBeginsWithItsBackup(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d1")
	n.Must(t, "device", "create", "d1", "--module", "m1")
	n.Must(t, "device", "create", "gone")
	n.Must(t, "twin", "patch", "d1", `{"tags":{"site":"a"},"properties":{"desired":{"rate":5}}}`)
	n.Must(t, "command", "send", "d1", "--body", "waits")
	before := time.Now().UTC().Format(time.RFC3339Nano)
	was := n.Must(t, "twin", "get", "d1")
	n = n.Restored(t)
	n.Must(t, "twin", "patch", "d1", `{"properties":{"desired":{"rate":6}}}`)
	n.Must(t, "command", "purge", "d1")
	n.Must(t, "device", "create", "d3")
	type line struct {
		Time                    time.Time
		Kind, Actor             string
		Version, DesiredVersion int64
	}
	var steps []line
	for text := range strings.Lines(n.Must(t, "twin", "log", "d1")) {
		var s line
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		steps = append(steps, s)
	}
	if len(steps) != 2 || steps[0].Kind != "restored" || steps[0].Actor != "restore" || steps[0].Version != 3 || steps[0].DesiredVersion != 2 ||
		steps[1].Kind != "twin" || steps[1].Version != 4 || steps[1].DesiredVersion != 3 || !steps[0].Time.Before(steps[1].Time) {
		t.Fatalf("steps %+v", steps)
	}
	base := steps[0].Time.Format(time.RFC3339Nano)
	then := n.Must(t, "twin", "get", "d1", "--at", base)
	for _, part := range []string{`"site": "a"`, `"rate": 5`, `"version": 3`} {
		if !strings.Contains(then, part) || !strings.Contains(was, part) {
			t.Errorf("at the backup lacks %s: %s", part, then)
		}
	}
	if now, at := n.Must(t, "twin", "get", "d1"), n.Must(t, "twin", "get", "d1", "--at", "2999-01-01T00:00:00Z"); strings.ReplaceAll(now, "\n", "") == "" || !strings.Contains(at, `"rate": 6`) {
		t.Errorf("now %s", at)
	}
	if diff := n.Must(t, "twin", "diff", "d1", "--from", base); !strings.Contains(diff, `"path": "/properties/desired/rate"`) || strings.Contains(diff, "/tags") {
		t.Errorf("diff %s", diff)
	}
	if code, _, stderr := n.Run(t, "", "twin", "get", "d1", "--at", before); code != cli.ExitFailed || !strings.Contains(stderr, "HistoryGone") {
		t.Errorf("before the backup: %d %s", code, stderr)
	}
	if log := n.Must(t, "twin", "log", "d3"); strings.Count(log, "\n") != 1 || !strings.Contains(log, `"identity"`) {
		t.Errorf("a device made since: %s", log)
	}
	if log := n.Must(t, "twin", "log", "gone"); strings.Count(log, "\n") != 1 || !strings.Contains(log, `"restored"`) {
		t.Errorf("a device that nobody has touched: %s", log)
	}
	if audit := n.Must(t, "audit"); strings.Contains(audit, "restored") {
		t.Errorf("the audit trail has beginnings of histories: %s", audit)
	}
}
