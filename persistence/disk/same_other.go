//go:build !unix

package disk

import (
	"path/filepath"
	"strings"
)

// Same reports whether two absolute paths are on one volume.
func Same(a, b string) bool { return strings.EqualFold(filepath.VolumeName(a), filepath.VolumeName(b)) }
