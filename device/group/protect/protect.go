package protect

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// ErrRefused is wrapped by the errors that refuse a change. The other errors are about malformed changes.
var ErrRefused = errors.New("a user who is limited to a group of devices cannot make this change")

// CheckModule refuses the system modules of a gateway. It refuses every ID that
// begins with $, which Azure reserves for such modules.
func CheckModule(moduleID string) error {
	if strings.HasPrefix(moduleID, "$") {
		return fmt.Errorf("a user who is limited to a group of devices cannot call or change the system module %.40s; ask an operator who has no such limit%.0w", moduleID, ErrRefused)
	}
	return nil
}

// Tags is a list of tags, each as the names below tags. An empty path stands for all tags. A path also
// stands for the tags that differ from it only in case, because message routes ignore case.
type Tags [][]string

// Name returns a tag as a condition spells it, such as tags.site.
func Name(path []string) string { return strings.Join(append([]string{"tags"}, path...), ".") }

// With returns the tags of both lists, sorted and without duplicates.
func (t Tags) With(more Tags) Tags {
	all := slices.Concat(t, more)
	slices.SortFunc(all, slices.Compare)
	return slices.CompactFunc(all, slices.Equal)
}

// Overlapping returns the tags whose value can change when the tag at path is set.
func (t Tags) Overlapping(path []string) (found Tags) {
	for _, tag := range t {
		if n := min(len(tag), len(path)); slices.EqualFunc(tag[:n], path[:n], strings.EqualFold) {
			found = append(found, tag)
		}
	}
	return found
}

// CheckChange refuses a change that would alter one of the tags in a twin. The twin stays as it is.
func (t Tags) CheckChange(twin *device.Twin, c *device.TwinChange) error {
	after := *twin
	if _, err := after.Apply(c, time.Time{}); err != nil {
		return err
	}
	old, changed := tagsOf(twin), tagsOf(&after)
	for _, path := range t {
		if !maps.Equal(valuesAt(old, path), valuesAt(changed, path)) {
			return fmt.Errorf("a user who is limited to a group of devices cannot change %.200s, because access rights depend on that tag; leave the tag as it is, or ask an operator who has no such limit%.0w", Name(path), ErrRefused)
		}
	}
	return nil
}

// CheckPatch refuses a patch that would alter one of the tags in some twin. The patch has the form of
// [device.TwinChange.Body].
func (t Tags) CheckPatch(body []byte) error {
	// A twin without tags shows what the patch sets. A twin that has the tag shows what it removes.
	change, empty := &device.TwinChange{Body: body}, device.NewTwin()
	if err := t.CheckChange(&empty, change); err != nil {
		return err
	}
	for _, path := range t {
		if err := (Tags{path}).CheckChange(twinWith(path, body), change); errors.Is(err, ErrRefused) {
			return err
		}
	}
	return nil
}

// twinWith returns a twin that has a value at path, and at everything that a patch names below path.
func twinWith(path []string, patch []byte) *device.Twin {
	var value any = map[string]any{"protected": true} // which a null above it removes
	if len(path) > 0 {
		value = "protected" // which even an empty object replaces
	} else if named := topLevelTags(patch); len(named) > 0 {
		value = named
	}
	for _, name := range slices.Backward(path) {
		value = map[string]any{name: value}
	}
	twin := device.NewTwin()
	if body, err := json.Marshal(map[string]any{"tags": value}); err == nil {
		_, _ = twin.Apply(&device.TwinChange{Body: body}, time.Time{}) // if that fails, no twin can have the tag
	}
	return &twin
}

// topLevelTags gives a value to each tag that a patch names at its top level.
func topLevelTags(patch []byte) map[string]any {
	var sections map[string]json.RawMessage
	var tags map[string]any
	if json.Unmarshal(patch, &sections) != nil || json.Unmarshal(sections["tags"], &tags) != nil {
		return nil
	}
	for name := range tags {
		tags[name] = "protected"
	}
	return tags
}

func tagsOf(twin *device.Twin) json.RawMessage { return twin.Tags.AppendDocument(nil) }

// valuesAt returns the JSON text at every spelling of a path, by that spelling.
func valuesAt(document json.RawMessage, path []string) map[string]string {
	if len(path) == 0 {
		return map[string]string{"": string(document)}
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(document, &members) != nil {
		return nil // the document is not an object
	}
	values := map[string]string{}
	for name, member := range members {
		if strings.EqualFold(name, path[0]) {
			for below, value := range valuesAt(member, path[1:]) {
				values[name+"."+below] = value
			}
		}
	}
	return values
}
