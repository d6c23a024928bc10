package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"
)

// javaStack matches the frames of a stack trace, which would push the cause of a failure out of an error message.
var javaStack = regexp.MustCompile(`\n\tat .*`)

// RunPeerScript runs a script of bench/peers, and returns the script's output and CPU time.
func RunPeerScript(ctx context.Context, script string, args ...string) (string, time.Duration, error) {
	var problems strings.Builder
	cmd := exec.CommandContext(ctx, script, args...)
	cmd.Stderr = &problems
	output, err := cmd.Output()
	if err != nil {
		printed := javaStack.ReplaceAllString(string(output)+problems.String(), "")
		return "", 0, fmt.Errorf("%s %s failed: %w; its output begins with: %.2000s", script, args[0], err, printed)
	}
	return strings.TrimSpace(string(output)), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

// FlinkJob is a job of Flink's script that reads one topic and writes another.
type FlinkJob struct {
	Name    string
	Seeds   []string
	In, Out string
	Options []string // further arguments, which depend on the job
}

// Run runs the job with [RunPeerScript]. Flink gets a temporary directory below parent.
func (j FlinkJob) Run(ctx context.Context, script, parent string) (string, time.Duration, error) {
	dir, err := os.MkdirTemp(parent, "gemello-bench-flink-")
	if err != nil {
		return "", 0, err
	}
	defer os.RemoveAll(dir)

	args := append([]string{j.Name, strings.Join(j.Seeds, ","), j.In, j.Out, dir}, j.Options...)
	return RunPeerScript(ctx, script, args...)
}
