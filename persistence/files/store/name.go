package store

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Ref names a blob.
type Ref struct{ Container, Blob string }

func (r Ref) String() string { return r.Container + "/" + r.Blob }

// ErrName says that a name is no container's or no blob's.
var ErrName = errors.New("invalid name")

const (
	maxName = 1024 // characters, as in Azure
	// maxSegment is what file systems take between two slashes, less what backup tools add.
	maxSegment = 240
	// maxFolders is how deep a new blob may lie. Each folder is two directories to make and sync.
	maxFolders = 32
)

// CheckContainer accepts 3 to 63 lower-case letters, digits and single hyphens, beginning and
// ending with a letter or digit. A name with a dot, as .gemello has, is never one.
func CheckContainer(name string) error {
	ok := len(name) >= 3 && len(name) <= 63 && name[0] != '-' && name[len(name)-1] != '-' && !strings.Contains(name, "--")
	for i := 0; ok && i < len(name); i++ {
		c := name[i]
		ok = c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-'
	}
	if !ok {
		return fmt.Errorf("%w: the container name %.80q must consist of 3 to 63 lower-case letters, digits and single hyphens", ErrName, name)
	}
	return nil
}

// Check says whether there can be such a blob; the error wraps ErrName.
func (r Ref) Check() error {
	_, err := r.path()
	return err
}

// CheckNew is Check for a blob that is about to be written. Blobs that lie deeper than that allows
// can still be read and deleted.
func (r Ref) CheckNew() error {
	if n := strings.Count(r.Blob, "/"); n > maxFolders {
		return fmt.Errorf("%w: the blob name %.60q… has %d slashes; at most %d are allowed; use fewer folders", ErrName, r.Blob, n, maxFolders)
	}
	return r.Check()
}

// path returns where a blob lies below its container.
//
// Slashes separate directories; all else is one file name. Percent signs, control bytes and
// what Windows refuses are written as %XX, and so are names that mean a directory to a file
// system: "a//../b" lies in a/%/%2E%2E/b. Two names never have the same path.
func (r Ref) path() (string, error) {
	if err := CheckContainer(r.Container); err != nil {
		return "", err
	}
	if r.Blob == "" || len(r.Blob) > maxName && utf8.RuneCountInString(r.Blob) > maxName {
		return "", fmt.Errorf("%w: a blob name must have 1 to %d characters", ErrName, maxName)
	}
	var b strings.Builder
	b.Grow(len(r.Container) + 1 + len(r.Blob))
	b.WriteString(r.Container)
	for s := range strings.SplitSeq(r.Blob, "/") {
		b.WriteByte('/')
		from := b.Len()
		writeSegment(&b, s)
		if b.Len()-from > maxSegment {
			return "", fmt.Errorf("%w: the path segment %.40q… is longer than %d bytes", ErrName, s, maxSegment)
		}
	}
	return b.String(), nil
}

func writeSegment(b *strings.Builder, s string) {
	if s == "" {
		b.WriteByte('%')
		return
	}
	valid := utf8.ValidString(s)
	for i := range len(s) {
		c := s[i]
		last := i == len(s)-1
		if c < ' ' || c == 0x7f || strings.IndexByte(`%<>:"\|?*`, c) >= 0 || c >= utf8.RuneSelf && !valid ||
			c == '.' && (last || s == "..") || c == ' ' && last {
			fmt.Fprintf(b, "%%%02X", c)
			continue
		}
		b.WriteByte(c)
	}
}

// segment reads what writeSegment wrote. A file that somebody else put there may have any
// name; false says that no blob's path is so.
func segment(s string) (string, bool) {
	if s == "%" {
		return "", true
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '%' {
			b.WriteByte(s[i])
			continue
		}
		if i+2 >= len(s) {
			return "", false
		}
		c, err := strconv.ParseUint(s[i+1:i+3], 16, 8)
		if err != nil {
			return "", false
		}
		b.WriteByte(byte(c))
		i += 2
	}
	name := b.String()
	b.Reset()
	writeSegment(&b, name)
	return name, b.String() == s
}
