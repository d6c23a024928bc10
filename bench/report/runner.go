package main

import (
	"bytes"
	"cmp"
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

	"github.com/gemello/gemello/hub/child"
)

// resultsDir is relative to the top of the source.
const resultsDir = "bench/results"

// runner runs benchmarks with a copy of a binary, so that a build in the meantime changes nothing.
type runner struct {
	dir, binary string
	log         *child.Process
	logAddress  string
	data        string // replaces DATA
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
	r.data = filepath.Join(r.dir, "data")
	if err = os.WriteFile(r.binary, program, 0o700); err == nil {
		r.log, r.logAddress, err = child.StartLog(ctx, child.Options{Env: append(os.Environ(), child.TrustUnknownOwners)}, r.binary, "--data", filepath.Join(r.dir, "log"), "--listen", "127.0.0.1:0")
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *runner) close() {
	if r.log != nil {
		r.log.Kill()
	}
	os.RemoveAll(r.dir)
}

// bench runs a command of a [benchmark], and copies the command and its output to out.
func (r *runner) bench(ctx context.Context, out io.Writer, command string, more ...string) error {
	fmt.Fprintf(out, "\ncommand: gemello bench %s\n", command)
	args := strings.Fields("bench " + strings.ReplaceAll(command, "LOG", r.logAddress))
	if i := slices.Index(args, "DATA"); i >= 0 {
		args[i] = r.data
	}

	cmd := exec.CommandContext(ctx, r.binary, append(args, more...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it stops its nodes
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = out, os.Stderr, time.Minute
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("gemello bench %s: %w", command, err)
	}
	return nil
}

// measure runs the named benchmarks, or all of them. A benchmark that fails keeps its old results, and
// does not stop the others.
func measure(ctx context.Context, binary, data string, names []string) error {
	selected, err := selectBenchmarks(names)
	if err != nil {
		return err
	}
	needsRelease := slices.ContainsFunc(selected, func(b benchmark) bool { return !b.standsAlone() })
	build, err := describeBuild(ctx, binary, needsRelease)
	if err != nil {
		return err
	}
	r, err := startRunner(ctx, binary)
	if err != nil {
		return err
	}
	defer r.close()
	r.data = cmp.Or(data, r.data)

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
func describeBuild(ctx context.Context, binary string, needsRelease bool) (string, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return "", err
	}

	isRelease := slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-pgo" })
	if needsRelease && !isRelease {
		return "", fmt.Errorf("%s is not a release build; build it with make release", binary)
	}
	commit, err := exec.CommandContext(ctx, "git", "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "", fmt.Errorf("cannot ask Git for the current commit: %w", err)
	}

	build := fmt.Sprintf("commit %s, %s", bytes.TrimSpace(commit), info.GoVersion)
	if !isRelease {
		build += ", without the release build's optimization"
	}
	return build, nil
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
