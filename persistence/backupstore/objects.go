package backupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/destination"
)

const (
	objectsFolder = "objects/"
	// suspectsFolder has an empty file for each object that somebody has found damaged. Such a file only makes the
	// next backup read the object, so it does no harm if it is forged, or cannot be removed.
	suspectsFolder = "suspects/"
	// suspectLists is the name in that folder that makes the next backup read all lists.
	suspectLists = "lists"
)

var objectName = regexp.MustCompile(`^` + objectsFolder + `[0-9a-f]{2}/([0-9a-f]{64})(-\d{6})?$`)

// objectSet has the stored copies of each object by its checksum, the oldest first. Only the newest copy counts. An
// object gets a further copy if its content must be stored again, and the bucket does not let the first be replaced.
type objectSet map[string][]destination.Info

func (l Location) objects(ctx context.Context) (objectSet, error) {
	listed, err := l.Files.List(ctx, objectsFolder)
	all := make(objectSet, len(listed))
	for _, f := range listed {
		if match := objectName.FindStringSubmatch(f.Name); match != nil {
			all[match[1]] = append(all[match[1]], f)
		}
	}
	return all, err
}

// newest returns the newest copy of an object. If there is none, only the name is set, and the size is -1.
func (s objectSet) newest(sum string) destination.Info {
	if copies := s[sum]; len(copies) > 0 {
		return copies[len(copies)-1]
	}
	return destination.Info{Name: firstCopy(sum), Size: -1}
}

func firstCopy(sum string) string { return objectsFolder + sum[:2] + "/" + sum }

// nextCopy returns the name of the copy that follows another.
func nextCopy(name string) string {
	first, suffix, _ := strings.Cut(name, "-")
	number, _ := strconv.Atoi(suffix) // the first copy has no suffix
	return fmt.Sprintf("%s-%06d", first, number+1)
}

// put stores a file under a name, or under a spare name if a locked bucket refuses that. It returns the name.
func (l Location) put(ctx context.Context, name, spare, contentType string, write func(io.Writer) error) (string, error) {
	err := l.Files.Put(ctx, name, contentType, write)
	if errors.Is(err, destination.ErrRefused) {
		return spare, l.Files.Put(ctx, spare, contentType, write)
	}
	return name, err
}

// suspects returns the checksums of the objects that somebody has found damaged.
func (l Location) suspects(ctx context.Context) (map[string]bool, error) {
	listed, err := l.Files.List(ctx, suspectsFolder)
	sums := map[string]bool{}
	for _, f := range listed {
		sums[path.Base(f.Name)] = true
	}
	return sums, err
}

// suspect makes the next backup read some objects, and store them again if they are damaged.
func (l Location) suspect(ctx context.Context, sums []string) error {
	if len(sums) == 0 {
		return nil
	}
	known, err := l.suspects(ctx)

	for _, sum := range sums {
		if err == nil && !known[sum] {
			err = l.Files.Put(ctx, suspectsFolder+sum, "text/plain", func(io.Writer) error { return nil })
		}
	}
	return err
}
