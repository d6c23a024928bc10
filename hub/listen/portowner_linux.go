package listen

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// findPortOwner looks the listening socket up in /proc; 0 when this user may
// not see whose it is.
func findPortOwner(host string, port int) (pid int, name string) {
	inodes := make(map[string]bool)
	wanted, _ := net.LookupIP(host) // a host that cannot be resolved matches only wildcard listeners
	if host == "" {
		wanted = []net.IP{net.IPv6unspecified}
	}
	suffix := fmt.Sprintf(":%04X", port)
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		b, err := os.ReadFile(table)
		if err != nil {
			continue
		}
		for line := range strings.Lines(string(b)) {
			f := strings.Fields(line)
			const listening = "0A"
			if len(f) > 9 && f[3] == listening && strings.HasSuffix(f[1], suffix) && occupies(strings.TrimSuffix(f[1], suffix), wanted) {
				inodes["socket:["+f[9]+"]"] = true
			}
		}
	}
	if len(inodes) == 0 {
		return 0, ""
	}
	links, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return 0, ""
	}
	for _, link := range links {
		target, err := os.Readlink(link)
		if err != nil || !inodes[target] {
			continue
		}
		dir := filepath.Dir(filepath.Dir(link))
		if pid, err = strconv.Atoi(filepath.Base(dir)); err != nil {
			continue
		}
		comm, _ := os.ReadFile(filepath.Join(dir, "comm"))
		return pid, strings.TrimSpace(string(comm))
	}
	return 0, ""
}

// occupies reports whether a listener's address from /proc/net/tcp overlaps one of the wanted addresses.
func occupies(address string, wanted []net.IP) bool {
	b, err := hex.DecodeString(address)
	if err != nil || len(b)%4 != 0 {
		return false
	}
	for word := range slices.Chunk(b, 4) { // the kernel prints each word as a native integer
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	ip := net.IP(b)
	return ip.IsUnspecified() || slices.ContainsFunc(wanted, func(w net.IP) bool { return w.IsUnspecified() || w.Equal(ip) })
}
