package manifest

import (
	"crypto/rand"
	"fmt"
	"hash/crc32"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/history"
)

// Spark, Trino and pandas skip the folders whose names begin with an underscore.
const (
	manifestFolder = "_manifests/"
	recentFolder   = "_recent/"
)

var (
	manifestName = regexp.MustCompile(`^` + manifestFolder + `(\d{12})-[a-z0-9]+\.json$`)
	fileName     = regexp.MustCompile(`^(?:` + recentFolder + `|date=(\d{4}-\d\d-\d\d)/)part-[0-9a-f]{8}-(\d{12})-[a-z0-9]+\.parquet$`)
)

// Folder returns the folder of a source within the location, with a final slash.
func Folder(source string) string {
	if source == history.Devices {
		return source + "/"
	}
	return "topics/" + source + "/"
}

// ManifestsOf returns the folder of a source's manifests within the location, with a final slash.
func ManifestsOf(source string) string { return Folder(source) + manifestFolder }

// RandomID returns a text that makes a name unique.
func RandomID() string { return strings.ToLower(rand.Text()[:10]) }

// Name returns the name of the manifest, relative to the source's folder. The newest manifest has
// the greatest name.
func (m *Manifest) Name() string {
	return fmt.Sprintf("%s%012d-%s.json", manifestFolder, m.Number, m.Writer)
}

// NumberOf returns the number in the name of a manifest, or 0 for any other name.
func NumberOf(name string) int64 {
	match := manifestName.FindStringSubmatch(name)
	if match == nil {
		return 0
	}
	n, _ := strconv.ParseInt(match[1], 10, 64) // twelve digits always fit
	return n
}

// FilePrefix begins the base names of a source's files. It tells the unfinished files of different
// sources apart, which share one temporary folder.
func FilePrefix(source string) string {
	return fmt.Sprintf("part-%08x-", crc32.ChecksumIEEE([]byte(source)))
}

// NewFileName returns a unique name for a file that is begun while m is the current manifest.
func (m *Manifest) NewFileName() string {
	return fmt.Sprintf("%s%s%012d-%s.parquet", recentFolder, FilePrefix(m.Source), m.Number, RandomID())
}

// DayName returns the name that the file has in the folder of its day.
func (f *File) DayName() string {
	return "date=" + time.UnixMilli(f.Day).UTC().Format(time.DateOnly) + "/" + path.Base(f.Name)
}

// FileName is what the name of a file says.
type FileName struct {
	Number int64     // of the manifest that was current when the file was begun
	Date   time.Time // zero unless the file is in the folder of a day
}

// ParseFileName parses a name that is relative to a source's folder. It returns false if the name
// is not that of a history file.
func ParseFileName(name string) (parsed FileName, ok bool) {
	match := fileName.FindStringSubmatch(name)
	if match == nil {
		return parsed, false
	}
	var err error
	if match[1] != "" {
		parsed.Date, err = time.Parse(time.DateOnly, match[1])
	}
	parsed.Number, _ = strconv.ParseInt(match[2], 10, 64) // twelve digits always fit
	return parsed, err == nil
}
