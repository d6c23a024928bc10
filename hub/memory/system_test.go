package memory

import (
	"testing"
	"testing/fstest"
)

func TestSystemMemoryIsTheTightestLimit(t *testing.T) {
	const none = "9223372036854771712\n" // of version 1
	for _, c := range []struct {
		name  string
		files map[string]string
		want  int64
		from  string
	}{
		{name: "nothing is told"},
		{name: "a machine without groups", files: map[string]string{
			"proc/meminfo": "MemFree:  5 kB\nMemTotal:        2048 kB\n",
		}, want: 2 << 20, from: "machine"},
		{name: "version 2", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "0::/system.slice/gemello.service\n",
			"sys/fs/cgroup/system.slice/gemello.service/memory.max": "1048576\n",
			"sys/fs/cgroup/system.slice/memory.max":                 "max\n",
		}, want: 1 << 20, from: "control group"},
		{name: "version 2 without a limit", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "max\n",
		}, want: 4 << 20, from: "machine"},
		{name: "the group above is tighter", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "0::/a/b/c\n",
			"sys/fs/cgroup/a/b/c/memory.max": "3145728\n", "sys/fs/cgroup/a/b/memory.max": "max\n", "sys/fs/cgroup/a/memory.max": "2097152\n",
		}, want: 2 << 20, from: "control group"},
		{name: "a container that sees its own group as the root", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1048576\n",
		}, want: 1 << 20, from: "control group"},
		{name: "version 1", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "5:cpu,cpuacct:/x\n4:memory:/a/b\n0::/\n",
			"sys/fs/cgroup/memory/a/b/memory.limit_in_bytes": none, "sys/fs/cgroup/memory/a/memory.limit_in_bytes": "1048576\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": none, "sys/fs/cgroup/memory/x/memory.limit_in_bytes": "1\n",
		}, want: 1 << 20, from: "control group"},
		{name: "version 1 in a container that is told the host's path", files: map[string]string{
			"proc/meminfo": "MemTotal: 4096 kB\n", "proc/self/cgroup": "4:hugetlb,memory:/docker/0123\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "1048576\n",
		}, want: 1 << 20, from: "control group"},
		{name: "a limit above the machine's memory", files: map[string]string{
			"proc/meminfo": "MemTotal: 1024 kB\n", "proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "8388608\n",
		}, want: 1 << 20, from: "machine"},
		{name: "lines that say nothing", files: map[string]string{
			"proc/meminfo": "MemTotal: lots\n", "proc/self/cgroup": "\n::\n4:memory\n0::/a\n", "sys/fs/cgroup/a/memory.max": "-1\n",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := fstest.MapFS{}
			for name, text := range c.files {
				root[name] = &fstest.MapFile{Data: []byte(text)}
			}
			if got, from := systemMemory(root); got != c.want || from != c.from {
				t.Errorf("got %d from %q, want %d from %q", got, from, c.want, c.from)
			}
		})
	}
}
