package bench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// memoryGroup is a control group of Linux that bounds the memory of a process.
type memoryGroup struct {
	dir  string
	unit bool // cgroup v2
}

// newMemoryGroup makes a group below the root of the memory controller.
func newMemoryGroup(limit int64) (*memoryGroup, error) {
	name := fmt.Sprintf("gemello-bench-%d", os.Getpid())
	g := &memoryGroup{dir: filepath.Join("/sys/fs/cgroup/memory", name)}
	if _, err := os.Stat("/sys/fs/cgroup/memory"); err != nil {
		g = &memoryGroup{dir: filepath.Join("/sys/fs/cgroup", name), unit: true}
	}
	err := os.Mkdir(g.dir, 0o755)
	if err == nil {
		err = os.WriteFile(g.file("memory.limit_in_bytes", "memory.max"), strconv.AppendInt(nil, limit, 10), 0)
		if err != nil {
			err = errors.Join(err, os.Remove(g.dir))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot create a memory cgroup; run as root on Linux, or omit --memory: %w", err)
	}
	return g, nil
}

func (g *memoryGroup) file(v1, v2 string) string {
	if g.unit {
		return filepath.Join(g.dir, v2)
	}
	return filepath.Join(g.dir, v1)
}

// command begins a command line that runs a program in the group.
func (g *memoryGroup) command(program string) []string {
	return []string{"/bin/sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(g.dir, "cgroup.procs"), program}
}

// peak is the most memory that the group has had, with the page cache.
func (g *memoryGroup) peak() int64 {
	text, _ := os.ReadFile(g.file("memory.max_usage_in_bytes", "memory.peak")) // absent in older kernels
	n, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return n
}

// kills is how often the system ended a process for want of memory.
func (g *memoryGroup) kills() int64 {
	text, _ := os.ReadFile(g.file("memory.oom_control", "memory.events"))
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, "oom_kill "); ok {
			n, _ := strconv.ParseInt(strings.TrimSpace(rest), 10, 64)
			return n
		}
	}
	return 0
}

// remove takes the group away; the system needs a moment after its last process.
func (g *memoryGroup) remove() (err error) {
	for range 50 {
		if err = os.Remove(g.dir); err == nil {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}
