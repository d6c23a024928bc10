package main

import (
	"bufio"
	"bytes"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

// resultsDir is relative to the top of the source.
const resultsDir = "bench/results"

// runner runs benchmarks with a copy of a binary, so that a build in the meantime changes nothing.
type runner struct {
	dir, binary string
	log         *exec.Cmd
	logAddress  string
}

func startRunner(ctx context.Context, binary string) (r *runner, err error) {
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	r = new(runner)
	if r.dir, err = os.MkdirTemp("", "gemello-report-"); err != nil {
		return nil, err
	}
	r.binary = filepath.Join(r.dir, "gemello")
	if err = os.WriteFile(r.binary, program, 0o700); err == nil {
		err = r.startLog(ctx)
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *runner) startLog(ctx context.Context) error {
	log := r.command(ctx, "log", "--data", filepath.Join(r.dir, "log"), "--listen", "127.0.0.1:0")
	out, err := log.StdoutPipe()
	if err == nil {
		err = log.Start()
	}
	if err != nil {
		return fmt.Errorf("cannot start gemello log: %w", err)
	}
	r.log = log
	line, _ := bufio.NewReader(out).ReadString('\n') // the check below also covers a failed read
	var listens bool
	if r.logAddress, listens = strings.CutPrefix(strings.TrimSpace(line), "listening on "); !listens {
		return fmt.Errorf("gemello log has printed %q instead of its address", line)
	}
	return nil
}

func (r *runner) close() {
	if r.log != nil {
		_ = errors.Join(r.log.Process.Kill(), r.log.Wait()) // its data is deleted anyway
	}
	os.RemoveAll(r.dir)
}

// command returns a command that gets time to stop its own nodes when ctx ends.
func (r *runner) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, r.binary, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stderr, cmd.WaitDelay = os.Stderr, time.Minute
	return cmd
}

// bench runs a command of a [benchmark], and copies the command and its output to out.
func (r *runner) bench(ctx context.Context, out io.Writer, command string, more ...string) error {
	fmt.Fprintf(out, "\ncommand: gemello bench %s\n", command)
	cmd := r.command(ctx, append(strings.Fields("bench "+strings.ReplaceAll(command, "LOG", r.logAddress)), more...)...)
	cmd.Stdout = out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("gemello bench %s: %w", command, err)
	}
	return nil
}

// measure runs the named benchmarks, or all of them. A benchmark that fails keeps its old results, and
// does not stop the others.
func measure(ctx context.Context, binary string, names []string) error {
	selected, err := selectBenchmarks(names)
	if err != nil {
		return err
	}
	build, err := describeBuild(ctx, binary)
	if err != nil {
		return err
	}
	r, err := startRunner(ctx, binary)
	if err != nil {
		return err
	}
	defer r.close()
	var failures []error
	for _, b := range selected {
		results := bytes.NewBufferString(fmt.Sprintf("machine: %s\nbuild: %s\n", describeMachine(), build))
		var err error
		for i := 0; i < len(b.commands) && err == nil; i++ {
			err = r.bench(ctx, io.MultiWriter(results, os.Stdout), b.commands[i])
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(resultsDir, b.name+".txt"), results.Bytes(), 0o644)
		}
		if failures = append(failures, err); ctx.Err() != nil {
			break
		}
	}
	return errors.Join(failures...)
}

// describeBuild asks Git for the commit, because Go can be set to leave the commit out of binaries.
func describeBuild(ctx context.Context, binary string) (string, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return "", err
	}
	if !slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-pgo" }) {
		return "", fmt.Errorf("%s is not a release build; build it with make release", binary)
	}
	commit, err := exec.CommandContext(ctx, "git", "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "", fmt.Errorf("cannot ask Git for the current commit: %w", err)
	}
	return fmt.Sprintf("commit %s, %s", bytes.TrimSpace(commit), info.GoVersion), nil
}

// describeMachine leaves out what the system does not tell.
func describeMachine() string {
	find := func(file, pattern string) string {
		text, _ := os.ReadFile(file) // only Linux has these files
		if m := regexp.MustCompile(pattern).FindSubmatch(text); m != nil {
			return string(m[1])
		}
		return ""
	}
	parts := []string{strings.TrimSpace(fmt.Sprintf("%d %s", runtime.NumCPU(), find("/proc/cpuinfo", `model name\s*: (.*)`))) + " cores"}
	if kib, err := strconv.ParseInt(find("/proc/meminfo", `MemTotal: *(\d+)`), 10, 64); err == nil {
		parts = append(parts, fmt.Sprintf("%d GiB of memory", kib>>20))
	}
	return strings.Join(append(parts, runtime.GOOS+"/"+runtime.GOARCH), ", ")
}
