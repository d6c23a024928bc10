package bench

import (
	"context"
	"fmt"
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
