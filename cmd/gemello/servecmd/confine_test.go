package servecmd_test

import (
	"bufio"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
)

// TestANodeIsConfined starts a node where everybody may read new files and core
// files have no limit.
func TestANodeIsConfined(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("the limits of a process are read from /proc")
	}
	data := filepath.Join(t.TempDir(), "data")
	cmd := cmdtest.Shell{}.Command("sh", "-c", unconfined, testbuild.Program(t), "serve", "--data", data, "--log.partitions", "1", "--log.listen", "127.0.0.1:0",
		"--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	info := cmdtest.AwaitNode(t, data)
	err := filepath.WalkDir(data, func(name string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the store has removed it
		}
		if err != nil {
			return err
		}
		public := filepath.Ext(name) == ".pem" // certificates
		if st, err := d.Info(); err == nil && !public && st.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %04o", name, st.Mode().Perm())
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	wantConfined(t, info.PID)
}

// A log in a process of its own has the records and users of a hub.
func TestALogIsConfined(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the limits of a process are read from /proc")
	}
	data := filepath.Join(t.TempDir(), "data")
	cmd := cmdtest.Shell{}.Command("sh", "-c", unconfined, testbuild.Program(t), "log", "--data", data, "--listen", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("%q, %v", line, err)
	}
	if st, err := os.Stat(filepath.Join(data, "db", "LOCK")); err != nil || st.Mode().Perm()&0o077 != 0 {
		t.Errorf("its files: %v, %v", st, err)
	}
	wantConfined(t, cmd.Process.Pid)
}

// unconfined is a shell command that starts a program with as many rights as the
// system lets it give.
const unconfined = `umask 000; ulimit -c "$(ulimit -H -c)"; exec "$0" "$@"`

func wantConfined(t *testing.T, pid int) {
	t.Helper()
	proc := "/proc/" + strconv.Itoa(pid)
	limits, err := os.ReadFile(proc + "/limits")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(limits)) {
		if f := strings.Fields(line); strings.HasPrefix(line, "Max core file size") && f[4] != "0" {
			t.Errorf("a crash leaves the node's keys in a file: %s", line)
		}
	}
	status, err := os.ReadFile(proc + "/status")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(status), "NoNewPrivs:\t1") {
		t.Error("the node could gain rights")
	}
}
