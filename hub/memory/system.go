package memory

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// systemMemory returns what this process may use of the machine's memory and what
// says so: its control group or one above it, else the machine; 0 where the system
// tells neither. root is the file system's, without the slash in front.
//
// A group is found by the process's own path, as the limits of all groups on the
// way up hold as well. Inside a container that path may be the host's, which is not
// there; the container's group is then the root of what is mounted.
func systemMemory(root fs.FS) (bytes int64, from string) {
	bytes = machineMemory(root)
	if bytes > 0 {
		from = "machine"
	}
	text, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return bytes, from
	}
	for line := range strings.Lines(string(text)) {
		// number:controllers:path, with no controllers for version 2
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(f) != 3 {
			continue
		}
		var mounts []string
		var file string
		switch {
		case hasController(f[1], "memory"):
			mounts, file = []string{"sys/fs/cgroup/memory"}, "memory.limit_in_bytes"
		case f[1] == "":
			mounts, file = []string{"sys/fs/cgroup", "sys/fs/cgroup/unified"}, "memory.max"
		default:
			continue
		}
		for _, mount := range mounts {
			if n := groupLimit(root, mount, f[2], file); n > 0 && (bytes == 0 || n < bytes) {
				bytes, from = n, "control group"
			}
		}
	}
	return bytes, from
}

func hasController(list, name string) bool {
	for c := range strings.SplitSeq(list, ",") {
		if c == name {
			return true
		}
	}
	return false
}

// groupLimit returns the smallest limit of a group and those above it, 0 for none.
func groupLimit(root fs.FS, mount, group, file string) (least int64) {
	for at := path.Join("/", group); ; at = path.Dir(at) {
		text, err := fs.ReadFile(root, path.Join(mount, at, file))
		if err == nil {
			// "max" is no number, and no limit; version 1 says it with one that no
			// machine has.
			n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
			if err == nil && n > 0 && n < 1<<60 && (least == 0 || n < least) {
				least = n
			}
		}
		if at == "/" {
			return least
		}
	}
}

func machineMemory(root fs.FS) int64 {
	text, err := fs.ReadFile(root, "proc/meminfo")
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, "MemTotal:"); ok {
			kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")), 10, 64)
			if err == nil {
				return kib << 10
			}
		}
	}
	return 0
}
