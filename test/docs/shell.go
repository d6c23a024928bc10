package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// stepTimeout is generous, because a step may download packages on a busy machine.
const stepTimeout = 3 * time.Minute

// shell is a bash that runs the steps of one page, so that variables carry over between blocks.
//
// The shell reads one line per step from its standard input and answers with the step's exit
// code. The text and the output of each step are files in a scratch directory. All processes
// that the steps start stay in the shell's process group, which close ends.
type shell struct {
	cmd     *exec.Cmd
	scratch string
	stdin   io.WriteCloser
	stdout  *bufio.Scanner
	stop    context.CancelFunc
	steps   []step // that have started; the files of the first are named 1
}

// startShell starts bash in dir. If wrapper is not empty, it is the command that starts bash.
func startShell(ctx context.Context, wrapper []string, dir, scratch string, env []string) (*shell, error) {
	ctx, stop := context.WithCancel(ctx)
	args := append(append([]string{}, wrapper...), "bash")
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Env = dir, append(env, "STEPS="+scratch)
	// Every process inherits this pipe as descriptor 9, so Wait returns when the last one has ended.
	cmd.Stderr = io.Discard
	cmd.WaitDelay = 30 * time.Second
	cmd.Cancel = func() error { return signalGroup(cmd, false) }
	ownGroup(cmd)
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	err := errors.Join(inErr, outErr)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		stop()
		return nil, fmt.Errorf("cannot start bash: %w", err)
	}
	s := &shell{cmd: cmd, scratch: scratch, stdin: stdin, stdout: bufio.NewScanner(stdout), stop: stop}
	if _, err := s.send("exec 9>&2; set -e -o pipefail; echo 0"); err != nil {
		s.close()
		return nil, fmt.Errorf("cannot start bash: %w", err)
	}
	return s, nil
}

// close ends the shell and everything that it started. Errors only say that they were signalled.
func (s *shell) close() {
	s.stop()
	_ = signalGroup(s.cmd, false) // also when the shell itself has already ended
	_ = s.cmd.Wait()
	_ = signalGroup(s.cmd, true)
}

// send runs one line and returns the number that it prints.
func (s *shell) send(line string) (int, error) {
	timer := time.AfterFunc(stepTimeout, s.stop)
	if _, err := fmt.Fprintln(s.stdin, line); err == nil && s.stdout.Scan() {
		timer.Stop()
		return strconv.Atoi(s.stdout.Text())
	}
	if !timer.Stop() {
		return 0, fmt.Errorf("the block did not finish within %s", stepTimeout)
	}
	return 0, errors.New("a command failed")
}

// run runs a step. The error contains the step's text and output.
func (s *shell) run(ctx context.Context, st step) error {
	if st.action == save {
		return os.WriteFile(filepath.Join(s.cmd.Dir, st.file), []byte(st.text), 0o644)
	}
	s.steps = append(s.steps, st)
	name := strconv.Itoa(len(s.steps))
	if err := os.WriteFile(filepath.Join(s.scratch, name+".sh"), []byte(st.text), 0o644); err != nil {
		return err
	}
	source := fmt.Sprintf(`. "$STEPS/%s.sh" </dev/null >"$STEPS/%[1]s.out" 2>&1`, name)
	output := func() string {
		text, _ := os.ReadFile(filepath.Join(s.scratch, name+".out")) // absent until the step starts
		return string(text)
	}

	var err error
	switch {
	case st.action == background:
		err = s.runInBackground(ctx, source, func() bool { return matches(st.output+"\n"+wildcard, output()) })
	case st.eventually:
		err = s.runUntil(ctx, source, func() bool { return st.output == "" || matches(st.output, output()) })
	default:
		err = s.runInForeground(source, st.exit)
		if err == nil && st.output != "" && !matches(st.output, output()) {
			err = errors.New("the output differs from the page")
		}
	}
	if err != nil {
		return fmt.Errorf("%w\n--- commands\n%s--- output on the page\n%s\n--- actual output\n%s",
			err, st.text, strings.TrimSpace(st.output), output())
	}
	return nil
}

// checkWarnings returns an error for each warning that a step has printed so far, and that the page neither
// shows nor declares.
func (s *shell) checkWarnings(p page) (err error) {
	var declared string
	readsLogs := false
	for _, st := range p.steps {
		if st.action == warns {
			declared += wildcard + "warning: " + wildcard + st.text + wildcard + "\n"
		}
		readsLogs = readsLogs || st.quiet
	}

	for i, st := range s.steps {
		if st.action == background && !readsLogs { // a node rightly warns when a page stops its peer
			continue
		}

		output, readErr := os.ReadFile(filepath.Join(s.scratch, strconv.Itoa(i+1)+".out"))
		err = errors.Join(err, readErr)
		for _, line := range hiddenWarnings(declared+st.output, string(output)) {
			err = errors.Join(err, fmt.Errorf("%s:%d: the page does not show this warning: %s", p.path, st.line, line))
		}
	}
	return err
}

func (s *shell) runInForeground(source string, exit int) error {
	line := source + "; echo $?"
	if exit != 0 {
		line = inSubshell(source)
	}
	code, err := s.send(line)
	if err == nil && code != exit {
		return fmt.Errorf("the exit code is %d, expected %d", code, exit)
	}
	return err
}

// inSubshell returns a line that runs source and prints its exit code. A failure does not end
// the page.
func inSubshell(source string) string { return "set +e; (set -e; " + source + "); echo $?; set -e" }

// runUntil repeats a step until it succeeds and done reports true.
func (s *shell) runUntil(ctx context.Context, source string, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for {
		code, err := s.send(inSubshell(source))
		if err != nil || code == 0 && done() {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the block never succeeded with the expected output: %w", ctx.Err())
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// runInBackground starts a step and waits until ready reports true.
func (s *shell) runInBackground(ctx context.Context, source string, ready func() bool) error {
	pid, err := s.send("(" + source + ") & echo $!")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for {
		ended, err := s.send(fmt.Sprintf("kill -0 %d && echo 0 || echo 1", pid))
		switch {
		case err != nil:
			return err
		case ready():
			return nil
		case ended == 1:
			return errors.New("the block ended without the expected output")
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the expected output did not appear: %w", ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
}
