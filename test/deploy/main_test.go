//go:build linux

package deploy

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// sandboxVariable is set in the process that runs in the private namespaces. It names the
	// directory that contains the gemello binary.
	sandboxVariable = "DEPLOY_TEST_SANDBOX"
	// timeout bounds each wait. It is generous, because the machine may be busy.
	timeout = 2 * time.Minute
)

func TestMain(m *testing.M) {
	flag.Parse()
	var err error
	switch {
	case os.Getenv(sandboxVariable) != "":
		err = prepareSandbox()
	case !testing.Short() && isolate().Run() == nil:
		if err = runInSandbox(); err == nil {
			return
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// isolate returns a command that runs in new namespaces. All processes in the namespaces end when
// the command or this process ends. Without arguments, the command only tests for permission.
func isolate(args ...string) *exec.Cmd {
	if len(args) == 0 {
		args = []string{"true"}
	}
	cmd := exec.Command("unshare", append([]string{"--net", "--mount", "--pid", "--kill-child", "--mount-proc"}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// runInSandbox builds gemello and then runs this test binary again in private namespaces.
func runInSandbox() error {
	runtime.LockOSThread() // Pdeathsig refers to the thread that starts the command
	dir, err := os.MkdirTemp("", "gemello-deploy-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := testbuild.Gemello(context.Background(), filepath.Join(dir, "gemello"), testbuild.Invariants); err != nil {
		return err
	}
	cmd := isolate(os.Args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), sandboxVariable+"="+dir), os.Stdout, os.Stderr
	return cmd.Run()
}

// prepareSandbox mounts a file system for the containers' files and for the namespaces that
// "ip netns" records. It disappears with the sandbox, together with everything mounted below it.
func prepareSandbox() error {
	syscall.Umask(0o022)
	return errors.Join(os.Chmod(binary(), 0o755), syscall.Mount("tmpfs", "/run", "tmpfs", 0, "mode=755"))
}

// binary returns the path of the gemello binary.
func binary() string { return filepath.Join(os.Getenv(sandboxVariable), "gemello") }

// need skips a test if one of the programs is missing.
func need(t *testing.T, programs ...string) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs %s", program)
		}
	}
}

// needSandbox skips a test that cannot start containers.
func needSandbox(t *testing.T) {
	t.Helper()
	need(t, "ip", "chroot", "mosquitto_pub")
	if os.Getenv(sandboxVariable) == "" {
		t.Skip("needs root and permission to create namespaces with unshare")
	}
}

// newDir returns an empty directory in the sandbox.
func newDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/run", "")
	check(t, err)
	check(t, os.Chmod(dir, 0o755))
	return dir
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// try runs a command and returns its standard output. The error includes the standard error.
func try(t *testing.T, command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", strings.Join(command, " "), err, out, &stderr)
	}
	return string(out), err
}

// run is like try, but fails the test if the command fails.
func run(t *testing.T, command ...string) string {
	t.Helper()
	out, err := try(t, command...)
	check(t, err)
	return out
}

// eventually calls f until it succeeds, and fails the test with the last error after the timeout.
func eventually(t *testing.T, f func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for err := f(); err != nil; err = f() {
		if !pause.For(ctx, 200*time.Millisecond) {
			t.Fatal(err)
		}
	}
}
