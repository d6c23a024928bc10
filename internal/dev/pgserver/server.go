package pgserver

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// ErrNotInstalled means that the programs of a PostgreSQL server were not found.
var ErrNotInstalled = errors.New("PostgreSQL is not installed: install the server (Debian: apt-get install postgresql), or add the folder that contains initdb to PATH")

// Options configure a server. The zero value is a server for tests.
type Options struct {
	// Durable makes the server sync its writes to disk, as a production server does. Without it,
	// the data survives a crash of the server but not of the machine.
	Durable bool
}

// Server is a PostgreSQL server. Its queries may be called from several goroutines, but Start,
// Stop, Crash and Close must be called by one goroutine at a time.
type Server struct {
	o             Options
	programs, dir string
	port          int
	password      string
	account       *syscall.SysProcAttr

	process *os.Process   // nil while the server is stopped
	exited  chan struct{} // closed when process has exited
}

// New creates a database cluster and starts its server. The caller must call Close.
func New(ctx context.Context, o Options) (*Server, error) {
	programs, err := findPrograms()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "gemello-postgres-")
	if err != nil {
		return nil, err
	}
	s := &Server{o: o, programs: programs, dir: dir, password: rand.Text()}
	if err = s.initialize(ctx); err == nil {
		// Another process may take the port between the choice and the start.
		for range 3 {
			s.port = freePort()
			if err = s.Start(ctx); err == nil {
				return s, nil
			}
		}
	}
	s.Close()
	return nil, err
}

// findPrograms returns the folder that contains initdb. Debian does not put that folder on PATH.
func findPrograms() (string, error) {
	if initdb, err := exec.LookPath("initdb"); err == nil {
		if initdb, err = filepath.EvalSymlinks(initdb); err == nil {
			return filepath.Dir(initdb), nil
		}
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/[1-9][0-9]/bin/initdb") // the pattern is valid
	if len(found) == 0 {
		return "", ErrNotInstalled
	}
	return filepath.Dir(slices.Max(found)), nil
}

// freePort returns a port below the range of outgoing connections, so that no connection takes
// the port while the server restarts.
func freePort() (port int) {
	for range 100 {
		port = 20000 + mathrand.IntN(10000)
		if l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port)); err == nil {
			l.Close()
			break
		}
	}
	return port
}

func (s *Server) initialize(ctx context.Context) (err error) {
	passwordFile := filepath.Join(s.dir, "password")
	if err := os.WriteFile(passwordFile, []byte(s.password), 0o600); err != nil {
		return err
	}
	if s.account, err = serverAccount(s.dir, passwordFile); err != nil {
		return err
	}
	initdb := s.Command(ctx, "initdb", "--pgdata=data", "--username=postgres", "--pwfile=password",
		"--auth=scram-sha-256", "--encoding=UTF8", "--locale=C", "--no-sync")
	initdb.SysProcAttr = s.account
	if output, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot create a PostgreSQL database in %s: initdb: %w: %s", s.dir, err, lastLines(output))
	}
	return nil
}

// Command returns a command that runs one of PostgreSQL's programs, such as psql. The command's
// environment connects it to this server.
func (s *Server) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(s.programs, program), args...)
	cmd.Dir = s.dir
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "PG") })
	cmd.Env = append(cmd.Env, "LC_ALL=C", "PGHOST=127.0.0.1", "PGUSER=postgres", "PGPASSWORD="+s.password)
	if s.port != 0 {
		cmd.Env = append(cmd.Env, "PGPORT="+strconv.Itoa(s.port))
	}
	return cmd
}

// Address returns the host and port of the server, which stay the same after a restart.
func (s *Server) Address() string { return "127.0.0.1:" + strconv.Itoa(s.port) }

// URL returns the URL with which the superuser connects to the database postgres.
func (s *Server) URL() string {
	return "postgres://postgres:" + s.password + "@" + s.Address() + "/postgres?sslmode=disable"
}

// Start starts a stopped server, and waits until the server accepts connections.
func (s *Server) Start(ctx context.Context) error {
	if s.process != nil {
		return nil
	}
	log, err := os.Create(filepath.Join(s.dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := s.Command(context.WithoutCancel(ctx), "postgres", "-D", "data", "-c", "listen_addresses=127.0.0.1",
		"-c", "unix_socket_directories=", "-c", "fsync="+strconv.FormatBool(s.o.Durable))
	cmd.SysProcAttr, cmd.Stdout, cmd.Stderr = s.account, log, log
	started, exited := make(chan error), make(chan struct{})
	go func() {
		defer close(exited)
		// On Linux the server ends with the thread that started it.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // the log says more than the exit status
		}
	}()
	if err := <-started; err != nil {
		return fmt.Errorf("cannot start PostgreSQL: %w", err)
	}
	s.process, s.exited = cmd.Process, exited
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, err = s.Query(ctx, "SELECT 1"); err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-exited:
			s.process = nil
			output, _ := os.ReadFile(log.Name())
			return fmt.Errorf("PostgreSQL exited while it started: %s", lastLines(output))
		case <-ctx.Done():
			s.Crash()
			return fmt.Errorf("PostgreSQL did not become ready: %w", err)
		}
	}
}

func lastLines(output []byte) []byte {
	return bytes.Join(bytes.Fields(output[max(0, len(output)-500):]), []byte(" "))
}

// Stop shuts the server down cleanly. Open transactions are rolled back.
func (s *Server) Stop() { s.end(syscall.SIGINT) }

// Crash ends the server without a checkpoint, so that the next start runs crash recovery.
func (s *Server) Crash() { s.end(syscall.SIGQUIT) }

func (s *Server) end(signal os.Signal) {
	if s.process == nil {
		return
	}
	if s.process.Signal(signal) != nil {
		_ = s.process.Kill() // the server has exited already, or the system has no signals
	}
	<-s.exited
	s.process = nil
}

// Close ends the server and deletes its data.
func (s *Server) Close() {
	s.Crash()
	os.RemoveAll(s.dir)
}
