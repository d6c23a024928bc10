package protect

import (
	"errors"
	"fmt"
	"slices"
	"strings"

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

// Reader is something stored whose condition, key or query reads tags.
type Reader struct {
	// What names the reader, such as "the alarm rule hot". Limited users must not see it.
	What string
	Tags Tags
	// Rights says that the tags decide about access rights. No list of writable tags opens such a tag.
	Rights bool
	// Group, if not empty, is the condition of the limited user who has stored the reader.
	Group string
}

// Change describes a limited operator's change of tags.
type Change struct {
	Tags Tags
	// Twin is the zero value for a job that has not picked its devices yet.
	Twin device.Ref
	// Group and Writable are the operator's condition for devices, and list of writable tags.
	Group    string
	Writable []string
}

// Listed returns the tags in a user's list of writable tags. A name may begin with "tags.", as in a condition.
func Listed(writable []string) (tags Tags) {
	for _, name := range writable {
		tags = append(tags, strings.Split(strings.TrimPrefix(name, "tags."), "."))
	}
	return tags
}

// CheckListed refuses the change if the operator has a list of writable tags that lacks a changed tag.
func (c *Change) CheckListed() error {
	listed := Listed(c.Writable)
	for _, path := range c.Tags {
		covers := func(tag []string) bool { return len(tag) <= len(path) && slices.Equal(tag, path[:len(tag)]) }
		if len(listed) > 0 && !slices.ContainsFunc(listed, covers) {
			return refusal(path, "the user's writable tags are only "+strings.Join(c.Writable, ", "))
		}
	}
	return nil
}

// CheckReader refuses a change that has passed CheckListed if the change affects a reader.
func (c *Change) CheckReader(r Reader) error {
	for _, path := range c.Tags {
		switch {
		case len(r.Tags.Overlapping(path)) == 0:
		case r.Rights && c.Twin.Module == "": // no right depends on the tags of a module
			return refusal(path, "access rights depend on that tag")
		case !r.Rights && len(c.Writable) == 0 && r.Group != c.Group:
			return refusal(path, "a stored condition or query reads that tag, and no admin has listed it in the user's writable tags")
		}
	}
	return nil
}

// refusal names the changed tag and not the reader's tag, whose name may be another group's secret.
func refusal(path []string, reason string) error {
	return fmt.Errorf("a user who is limited to a group of devices cannot change %.200s, because %s; leave the tag as it is, or ask an operator who has no such limit%.0w", Name(path), reason, ErrRefused)
}
