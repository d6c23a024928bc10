package child

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/printable"
)

const (
	pollInterval = 10 * time.Millisecond
	// keptOutput is how much of the end of a process's log is kept for error messages.
	keptOutput = 4 << 10
)

// Options describe how a process is started. The zero value is valid.
type Options struct {
	// Name identifies the process in error messages. The default is the program's path.
	Name string
	// Log is the file to which the process's output is appended. The default is a temporary
	// file that is deleted when the process exits. The output does not pass through a pipe,
	// because a busy parent would then slow the child down.
	Log string
	// Env is the environment. The default is the environment of this process.
	Env []string
	// HoldStdin keeps the standard input open until this process exits, however it exits.
	// gemello's flag --end-with-stdin makes the child exit at that moment, too.
	HoldStdin bool

	stdout *os.File // replaces Log for the standard output
}

// Process is a running or finished child process.
type Process struct {
	name   string
	cmd    *exec.Cmd
	exited chan struct{}

	// These fields may be read after exited is closed.
	err    error
	output []byte
}

// Start starts a program and returns without waiting for it to become ready.
func Start(o Options, program string, args ...string) (*Process, error) {
	p := &Process{name: o.Name, cmd: exec.Command(program, args...), exited: make(chan struct{})}
	if p.name == "" {
		p.name = program
	}
	log, closeLog, err := openLog(o.Log)
	if err != nil {
		return nil, fmt.Errorf("cannot start %s: %w", p.name, err)
	}
	p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = o.Env, log, log
	if o.stdout != nil {
		p.cmd.Stdout = o.stdout
	}
	if o.HoldStdin {
		_, err = p.cmd.StdinPipe() // Wait closes the pipe
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		closeLog()
		return nil, fmt.Errorf("cannot start %s: %w", p.name, err)
	}
	go func() {
		defer close(p.exited)
		defer closeLog()
		p.err = p.cmd.Wait()
		p.output = readEnd(log)
	}()
	return p, nil
}

func openLog(name string) (f *os.File, closeLog func(), err error) {
	if name != "" {
		f, err = os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
		return f, func() { f.Close() }, err
	}
	f, err = os.CreateTemp("", "gemello-child-")
	return f, func() {
		f.Close()
		os.Remove(f.Name())
	}, err
}

// readEnd returns as much of the end of a log as it can read.
func readEnd(log *os.File) []byte {
	info, err := log.Stat()
	if err != nil {
		return nil
	}
	end, _ := io.ReadAll(io.NewSectionReader(log, max(0, info.Size()-keptOutput), keptOutput))
	return bytes.TrimSpace(end)
}

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Exited returns a channel that is closed when the process has exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Running reports whether the process has not exited yet.
func (p *Process) Running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Failure describes the exit of a process that should still be running. It returns nil while the
// process runs. The description quotes the last line of the output, where gemello prints its
// error. After a crash that line says little, so the description quotes the end of the output.
func (p *Process) Failure() error {
	if p.Running() {
		return nil
	}
	text := string(p.output)
	if line, ok := strings.CutPrefix(text[strings.LastIndexByte(text, '\n')+1:], "gemello: "); ok {
		return fmt.Errorf("the process '%s' exited: %s", p.name, printable.Text(line))
	}
	if text == "" {
		return fmt.Errorf("the process '%s' exited (%v) without any output", p.name, p.cmd.ProcessState)
	}
	return fmt.Errorf("the process '%s' exited (%v); its output ends with: %s", p.name, p.cmd.ProcessState, text)
}

// Await polls ready until it returns true. It fails if the process exits or ctx ends first.
func (p *Process) Await(ctx context.Context, ready func() bool) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for !ready() {
		select {
		case <-p.exited:
			return p.Failure()
		case <-ctx.Done():
			return fmt.Errorf("the process '%s' did not become ready: %w", p.name, ctx.Err())
		case <-tick.C:
		}
	}
	return nil
}

// Kill ends the process as a crash would, and waits until it has exited.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // it may have exited already
	<-p.exited
}

// Stop asks the process to shut down, and kills it after the timeout. It returns an error unless
// the process shut down cleanly.
func (p *Process) Stop(timeout time.Duration) error {
	if err := terminate(p.cmd.Process); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.Kill()
		return fmt.Errorf("cannot stop %s: %w", p.name, err)
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-p.exited:
		if p.err != nil && runtime.GOOS != "windows" {
			return p.Failure()
		}
		return nil
	case <-timer.C:
		p.Kill()
		return fmt.Errorf("the process '%s' did not shut down within %s and was killed", p.name, timeout)
	}
}

// Freeze suspends the process until Thaw is called. Windows does not support it.
func (p *Process) Freeze() error { return freeze(p.cmd.Process) }

// Thaw resumes a frozen process.
func (p *Process) Thaw() error { return thaw(p.cmd.Process) }
