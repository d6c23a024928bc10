package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// profiledCommands are the main workloads. The compiler favors the code in which the merged profile has
// spent its time, so each kind of work should take about the same CPU time.
func profiledCommands() []string {
	commands := []string{
		"mqtt --peer=false --rounds 2 --duration 3s --warm 1s",
		"twin --rounds 1 --duration 5s --warm 1s --rate 5000",
		"scale --devices 60000 --interval 3s --warm 2s --duration 30s --requests 0",
		"hopping --kafka LOG --fill 3000000",
		"hopping --kafka LOG",
	}
	for _, query := range []int{3, 5, 7, 9, 11, 15, 17, 18, 20} {
		commands = append(commands, fmt.Sprintf("nexmark --kafka LOG --events 1500000 --queries %d", query))
	}
	return commands
}

// writeProfile runs the main workloads, and merges their CPU profiles into one file.
func writeProfile(ctx context.Context, binary, file string) error {
	r, err := startRunner(ctx, binary)
	if err != nil {
		return err
	}
	defer r.close()
	for i, command := range profiledCommands() {
		if err := r.bench(ctx, os.Stdout, command, "--profile", filepath.Join(r.dir, fmt.Sprintf("profile-%d.cpu", i))); err != nil {
			return err
		}
	}
	parts, err := filepath.Glob(filepath.Join(r.dir, "profile-*.cpu"))
	if err != nil {
		return err
	}
	merge := exec.CommandContext(ctx, "go", append([]string{"tool", "pprof", "-proto"}, parts...)...)
	merge.Stderr = os.Stderr
	merged, err := merge.Output()
	if err != nil {
		return fmt.Errorf("cannot merge the profiles: %w", err)
	}
	return os.WriteFile(file, merged, 0o644)
}
