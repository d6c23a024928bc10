package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/gemello/gemello/edge/agent/driver"
)

// superviseFlag is the only argument of a supervisor. It has the form of a flag, so that a program
// that does not call Supervise fails rather than doing its usual work.
const superviseFlag = "-supervise-module"

// started is what a supervisor writes to its status pipe on success. Any other text is an error.
const started = "started"

// plan tells a supervisor what to run. It travels as JSON on the supervisor's standard input, so
// that the module's variables have no effect on the supervisor. Paths have no symbolic links.
type plan struct {
	Program   string
	Args, Env []string
	AsNobody  bool
	DryRun    bool // build the sandbox, but run nothing

	Programs                   string
	Hide                       []string
	Home                       string
	SocketSource, SocketTarget string
	HostEntry                  string // a line for /etc/hosts, or ""
}

// instance is a running supervisor. It implements [driver.Instance].
type instance struct {
	supervisor *os.Process
	output     *output
	done       chan struct{} // closed when the sandbox is empty and all output is stored
	exit       driver.Exit
}

// launch starts a supervisor, and returns when the supervisor has started the program.
func launch(ctx context.Context, p plan, out *output) (*instance, error) {
	// The supervisor's ends are its standard input, its output and its status.
	var ours, theirs []*os.File
	for i := range 3 {
		r, w, err := os.Pipe()
		if err != nil {
			closeAll(append(ours, theirs...))
			return nil, err
		}
		if i == 0 {
			r, w = w, r
		}
		ours, theirs = append(ours, r), append(theirs, w)
	}
	input, printed, status := ours[0], ours[1], ours[2]
	supervisor, err := startSupervisor(p, []*os.File{theirs[0], theirs[1], theirs[1], theirs[2]})
	closeAll(theirs)
	if err != nil {
		closeAll(ours)
		return nil, err
	}
	defer status.Close()
	run := &instance{supervisor: supervisor, output: out, done: make(chan struct{})}
	go run.watch(input, printed)

	kill := func() { _ = supervisor.Kill() } // fails only if the supervisor has exited
	defer context.AfterFunc(ctx, kill)()
	_ = json.NewEncoder(input).Encode(p) // a failure shows in the status
	text, _ := io.ReadAll(io.LimitReader(status, 4<<10))
	if string(text) == started {
		return run, nil
	}
	kill()
	<-run.done
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case len(text) == 0:
		return nil, fmt.Errorf("the module's supervisor exited with code %d before it started the program", run.exit.Code)
	}
	return nil, errors.New(string(text))
}

// watch stores the output and waits for the supervisor. It keeps the supervisor's input open until
// then, because the end of the input tells the supervisor that the gateway has died.
func (i *instance) watch(input, printed *os.File) {
	defer close(i.done)
	defer input.Close()
	collected := make(chan struct{})
	go func() {
		defer close(collected)
		defer printed.Close()
		i.output.collect(printed)
	}()
	state, err := i.supervisor.Wait()
	// The module may have passed its end of the pipe to a process outside the sandbox.
	_ = printed.SetReadDeadline(time.Now().Add(5 * time.Second))
	<-collected
	if err != nil {
		i.exit = driver.Exit{Code: 1, Description: err.Error()}
		return
	}
	i.exit.Code = exitCode(state.Sys().(syscall.WaitStatus))
}

func exitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}

func (i *instance) Wait(ctx context.Context) (driver.Exit, error) {
	select {
	case <-i.done:
		return i.exit, nil
	case <-ctx.Done():
		return driver.Exit{}, ctx.Err()
	}
}

// Stop kills the module early if the context ends.
func (i *instance) Stop(ctx context.Context, grace time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	_ = i.supervisor.Signal(syscall.SIGTERM) // fails only if the supervisor has exited
	if _, err := i.Wait(ctx); err != nil {
		_ = i.supervisor.Kill()
		<-i.done
	}
	return nil
}

func (i *instance) Logs(_ context.Context, _ driver.LogOptions, yield func(driver.Line) bool) error {
	i.output.each(yield)
	return nil
}
