package process

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/workload"
)

func TestMain(m *testing.M) {
	if code, ok := Supervise(os.Args[1:]); ok {
		syscall.Exit(code) // os.Exit waits a second under the race detector
	}
	if len(os.Args) == 3 && os.Args[1] == "dial" { // for the scripts of modules
		if _, err := net.Dial("unix", os.Args[2]); err != nil {
			os.Exit(1)
		}
		syscall.Exit(0)
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a driver with the files of a gateway. Their modes admit everybody, so that only the
// sandbox protects them.
type site struct {
	*Driver
	t       *testing.T
	dir     string
	sockets *workload.Server
}

func newSite(t *testing.T, dir string) *site {
	t.Helper()
	for _, name := range []string{"data", "etc", "programs"} {
		must(t, os.MkdirAll(filepath.Join(dir, name), 0o755))
	}
	for _, name := range []string{"data/keys", "etc/connection", "etc/other"} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("secret\n"), 0o644))
	}
	s := &site{t: t, dir: dir, sockets: workload.New(workload.Options{Dir: dir + "/data/workload"})}
	t.Cleanup(s.sockets.Close)
	s.Driver = New(Options{Programs: dir + "/programs", Dir: dir + "/data/modules", Hide: []string{dir + "/data", dir + "/etc/connection", "", dir + "/missing"}})
	err := s.Prepare(t.Context(), s.install("true", "").Module, nil)
	if err != nil && strings.Contains(err.Error(), "cannot isolate") {
		t.Skipf("needs namespaces: %v", err)
	}
	must(t, err)
	return s
}

// openDir returns a directory below parent that every user may enter.
func openDir(t *testing.T, parent string) string {
	t.Helper()
	dir, err := os.MkdirTemp(parent, "gemello-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o755))
	return dir
}

// install installs a shell script, and returns the spec of a module that runs the script.
func (s *site) install(name, script string) driver.Spec {
	s.t.Helper()
	must(s.t, os.WriteFile(filepath.Join(s.dir, "programs", name), []byte("#!/bin/sh\n"+script), 0o755))
	socket, err := s.sockets.Open(name)
	must(s.t, err)
	return driver.Spec{
		Module:         manifest.Module{Name: name, Settings: fmt.Appendf(nil, `{"program":%q,"args":["a b","c"]}`, name)},
		Env:            []string{"SITE=" + s.dir, "IOTEDGE_WORKLOADURI=unix://" + socket},
		WorkloadSocket: socket, GatewayHostname: "gw1.site", Fingerprint: "1",
	}
}

func (s *site) start(spec driver.Spec) driver.Instance {
	s.t.Helper()
	run, err := s.Start(s.t.Context(), spec)
	must(s.t, err)
	s.t.Cleanup(func() { _ = run.Stop(context.Background(), 0) })
	return run
}

func (s *site) wait(run driver.Instance) (code int, output string) {
	s.t.Helper()
	exit, err := run.Wait(s.t.Context())
	must(s.t, err)
	return exit.Code, logs(run)
}

func logs(run driver.Instance) (text string) {
	_ = run.Logs(context.Background(), driver.LogOptions{}, func(l driver.Line) bool { text += l.Text + "\n"; return true })
	return text
}

func awaitOutput(t *testing.T, run driver.Instance, want string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !strings.Contains(logs(run), want); <-time.After(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the module printed %q, want %q", logs(run), want)
		}
	}
}

func copySelf(t *testing.T, to string) {
	t.Helper()
	// cp keeps the open file out of this process, whose other children would inherit it.
	self, err := os.Executable()
	must(t, err)
	must(t, exec.Command("cp", self, to).Run())
	must(t, os.Chmod(to, 0o755))
}

func TestSandbox(t *testing.T) {
	const script = `
can() { "$@" >/dev/null 2>&1 || echo "cannot $*"; }
cannot() { "$@" >/dev/null 2>&1 && echo "can $*"; }
can test "$(id -u)" != 0
can grep -E 'CapPrm:\s*0+$' /proc/self/status
can grep -E 'NoNewPrivs:\s*1' /proc/self/status
can test "$1,$2" = "a b,c"
can test -z "$GATEWAY_SECRET$GOMAXPROCS"
can grep '^127.0.0.1 gw1.site$' /etc/hosts
can touch "$HOME/file"
can sh -c 'echo >/dev/stdout'
can cat "$SITE/etc/other"
can "$SITE/programs/self" dial "${IOTEDGE_WORKLOADURI#unix://}"
cannot "$SITE/programs/self" dial "$SITE/data/workload/true/workload.sock"
cannot rm "${IOTEDGE_WORKLOADURI#unix://}"
cannot ls "$SITE/data"
cannot cat "$SITE/data/keys"
cannot cat "$SITE/etc/connection"
cannot touch "$SITE/programs/new"
cannot mv "$SITE/etc" "$SITE/moved"
cannot umount "$SITE/data"
cannot cat /proc/1/environ
for p in /proc/[0-9]*; do cannot cat "$p/root$SITE/data/keys"; done
for fd in 3 4 5 6 7 8 9; do cannot test -e /proc/$$/fd/$fd; done
echo done`
	t.Setenv("GATEWAY_SECRET", "1")
	dirs := map[string]string{"short": openDir(t, "/tmp"), "long": filepath.Join(openDir(t, "/tmp"), strings.Repeat("x", 120))}
	for name, dir := range dirs {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, dir)
			copySelf(t, dir+"/programs/self")
			if code, output := s.wait(s.start(s.install("probe", script))); code != 0 || output != "done\n" {
				t.Errorf("exit code %d, output:\n%s", code, output)
			}
		})
	}
}

// permanentDir returns an open directory outside the temporary directories.
func permanentDir(t *testing.T) string {
	t.Helper()
	parent := os.Getenv("GEMELLO_TEST_DIR")
	if parent == "" {
		parent = "/var/lib"
		if os.Geteuid() != 0 {
			parent = os.Getenv("HOME")
		}
	}
	return openDir(t, parent)
}

// The socket of an engine may appear after a module has started.
func TestLaterFileIsHidden(t *testing.T) {
	s := newSite(t, permanentDir(t))
	must(t, os.Mkdir(s.dir+"/run", 0o755))
	s.o.Hide = append(s.o.Hide, s.dir+"/run/engine/socket")
	run := s.start(s.install("reader", `echo ready; until [ -e go ]; do sleep 0.01; done; ls "$SITE/run"`))
	awaitOutput(t, run, "ready")
	must(t, os.Mkdir(s.dir+"/run/engine", 0o755))
	must(t, os.WriteFile(s.dir+"/data/modules/reader/go", nil, 0o644))
	if _, output := s.wait(run); output != "ready\n" {
		t.Errorf("output:\n%s", output)
	}
}

func TestDeviceFilesWorkOnlyInDev(t *testing.T) {
	s := newSite(t, permanentDir(t))
	const null = 1<<8 | 3
	if syscall.Mknod(s.dir+"/null", syscall.S_IFCHR|0o444, null) != nil {
		// Only root can make the file. The script still checks /dev.
		must(t, os.WriteFile(s.dir+"/null", nil, 0))
	}
	spec := s.install("reader", `cat /dev/null && echo dev; cat "$SITE/null" 2>/dev/null && echo outside`)
	if _, output := s.wait(s.start(spec)); output != "dev\n" {
		t.Errorf("output:\n%s", output)
	}
}

func TestReadOnlyDirectoriesAreRemoved(t *testing.T) {
	s := newSite(t, openDir(t, "/tmp"))
	s.wait(s.start(s.install("cache", `mkdir -p a/b; touch a/b/c; ln -s "$SITE/etc" a/link; chmod 0 a/b; chmod 500 a .`)))
	must(t, s.Remove(t.Context(), "cache"))
	if info, err := os.Stat(s.dir + "/etc"); err != nil || info.Mode().Perm() == 0o700 {
		t.Errorf("the target of a link has changed: %v", err)
	}
	if _, err := os.Stat(s.dir + "/data/modules/cache"); err == nil {
		t.Error("the module's directory remains")
	}
}

// Outside the temporary directories, a hidden file stays hidden when an editor replaces it.
func TestReplacedFileStaysHidden(t *testing.T) {
	s := newSite(t, permanentDir(t))
	must(t, os.Symlink("other", s.dir+"/etc/link"))
	run := s.start(s.install("reader", `echo ready; until [ -e go ]; do sleep 0.01; done
		cat "$SITE/etc/link" "$SITE/etc/connection" 2>/dev/null; touch "$SITE/new" 2>/dev/null || echo read-only`))
	awaitOutput(t, run, "ready")
	must(t, os.WriteFile(s.dir+"/etc/new", []byte("new key\n"), 0o644))
	must(t, os.Rename(s.dir+"/etc/new", s.dir+"/etc/connection"))
	must(t, os.WriteFile(s.dir+"/data/modules/reader/go", nil, 0o644))
	if _, output := s.wait(run); output != "ready\nsecret\nread-only\n" {
		t.Errorf("output:\n%s", output)
	}
}

// Root and ordinary users get different sandboxes, so root runs the tests again as an ordinary user.
func TestAsOrdinaryUser(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	if os.Geteuid() != 0 {
		return // the other tests have run as an ordinary user
	}
	const user = 54321
	dir := openDir(t, "/var/lib")
	must(t, os.Chown(dir, user, user))
	copySelf(t, dir+"/test")
	cmd := exec.Command(dir+"/test", "-test.run=Sandbox|Hidden|Killed|Removed")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GEMELLO_TEST_DIR="+dir, "TMPDIR=/tmp")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
}

func TestExitStopAndRemove(t *testing.T) {
	s := newSite(t, t.TempDir()) // which the user nobody may not enter
	counter := s.install("counter", `echo x >>runs; wc -l <runs >&2; exit 3`)
	s.wait(s.start(counter))
	if code, output := s.wait(s.start(counter)); code != 3 || output != "1\n2\n" {
		t.Errorf("after a restart: exit code %d, output %q", code, output)
	}
	_, err := s.Recover(t.Context(), nil)
	must(t, err)
	if _, output := s.wait(s.start(counter)); output != "1\n" {
		t.Errorf("after the removal: output %q", output)
	}

	for _, c := range []struct {
		name, trap string
		grace      time.Duration
		want       int
	}{{"polite", "trap 'exit 7' TERM", time.Hour, 7}, {"plain", "", time.Hour, 143}, {"deaf", "trap '' TERM", time.Millisecond, 137}} {
		run := s.start(s.install(c.name, c.trap+"\necho ready; while :; do sleep 0.01; done"))
		awaitOutput(t, run, "ready")
		must(t, run.Stop(t.Context(), c.grace))
		if code, _ := s.wait(run); code != c.want {
			t.Errorf("%s: exit code %d, want %d", c.name, code, c.want)
		}
	}
}

func TestProgramsThatCannotRun(t *testing.T) {
	s := newSite(t, t.TempDir())
	spec := s.install("broken", "")
	path := s.dir + "/programs/broken"
	must(t, os.WriteFile(path, []byte("#!/no/interpreter\n"), 0o755))
	if _, err := s.Start(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "interpreter") {
		t.Errorf("without an interpreter: %v", err)
	}
	must(t, os.Chmod(path, 0o644))
	if err := s.Prepare(t.Context(), spec.Module, nil); err == nil || !strings.Contains(err.Error(), "chmod") {
		t.Errorf("not executable: %v", err)
	}
	must(t, os.Remove(path))
	if err := s.Prepare(t.Context(), spec.Module, nil); err == nil || !strings.Contains(err.Error(), "not installed") {
		t.Errorf("missing: %v", err)
	}
}

// A daemon that has left the module's session must also end when the gateway is killed.
func TestModuleEndsWithKilledGateway(t *testing.T) {
	if dir := os.Getenv("GEMELLO_TEST_GATEWAY"); dir != "" {
		s := newSite(t, dir)
		s.wait(s.start(s.install("daemon", `setsid sh -c 'trap "" TERM HUP; echo ready; exec sleep 600' >"$SITE/fifo" & sleep 600`)))
		return
	}
	dir := openDir(t, "/tmp")
	newSite(t, dir) // skips if there are no namespaces
	must(t, syscall.Mkfifo(dir+"/fifo", 0o666))
	must(t, os.Chmod(dir+"/fifo", 0o666))
	gateway := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
	gateway.Env = append(os.Environ(), "GEMELLO_TEST_GATEWAY="+dir)
	must(t, gateway.Start())
	defer gateway.Wait()         //nolint:errcheck // it is killed
	defer gateway.Process.Kill() //nolint:errcheck // it may be dead already
	fifo, err := os.Open(dir + "/fifo")
	must(t, err)
	defer fifo.Close()
	must(t, fifo.SetReadDeadline(time.Now().Add(time.Minute)))
	lines := bufio.NewReader(fifo)
	_, err = lines.ReadString('\n')
	must(t, err)
	must(t, gateway.Process.Kill())
	if _, err := io.ReadAll(lines); err != nil {
		t.Errorf("the daemon still has its output open: %v", err)
	}
}
