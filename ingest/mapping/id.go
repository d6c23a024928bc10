package mapping

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"github.com/gemello/gemello/device"
)

var (
	unreadable = regexp.MustCompile(`[^A-Za-z0-9_]+`)
	hashSuffix = regexp.MustCompile(`--[0-9a-f]{16}$`)
)

// ID returns the device ID for a sensor's name, behind a prefix that Compile has accepted. A name that
// gives a valid ID is kept. Any other name is reduced to its ASCII letters and digits, and gets a hash
// that keeps it apart from similar names. A name that already ends like such a hash gets a hash too,
// because it could otherwise take another name's ID.
func ID(prefix, name string) string {
	id := prefix + name
	// A URL cannot have . or .. as a part of its path.
	if device.ValidID(id) == nil && id != "." && id != ".." && !hashSuffix.MatchString(name) {
		return id
	}
	sum := sha256.Sum256([]byte(name))
	suffix := fmt.Sprintf("--%x", sum[:8])
	id = prefix + cmp.Or(strings.Trim(unreadable.ReplaceAllString(name, "-"), "-"), "sensor")
	return id[:min(len(id), device.MaxIDLength-len(suffix))] + suffix
}
