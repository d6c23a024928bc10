package provisioningapi

import (
	"context"
	"encoding/json"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/group/protect"
)

// Limits of the search for individual enrollments that let a device influence its tags.
const (
	maxWritersNamed = 5
	maxWriterPages  = 100
)

// TagWriters lists the enrollments through which a device can influence its tags. It names only the first
// few individual enrollments. If it cannot search all enrollments, one entry stands for the rest.
func TagWriters(ctx context.Context, c Catalog) []protect.Writer {
	groups, err := c.Groups(ctx)
	writers := tagWritersOf(groups...)
	enough := len(writers) + maxWritersNamed
	for page, after := 0, ""; err == nil && page < maxWriterPages; page++ {
		var list []enrollment.Enrollment
		list, err = c.Enrollments(ctx, after, maxPage)
		if writers = append(writers, tagWritersOf(list...)...); len(writers) > enough {
			writers = writers[:enough]
			break
		}
		if err == nil && len(list) < maxPage {
			return writers
		}
		if err == nil {
			after = enrollment.Key(list[maxPage-1].ID)
		}
	}
	return append(writers, protect.Writer{
		What: "any further enrollment with an allocation webhook or the reprovisioning policy reset", Tags: protect.Tags{{}},
		Advice: "not all enrollments were checked, so look for them with gemello enrollment list --json",
	})
}

// tagWritersOf leaves out the initial twin of an individual enrollment. An operator has chosen those tags
// for exactly that device, and the device gets them only once.
func tagWritersOf(list ...enrollment.Enrollment) (writers []protect.Writer) {
	for i := range list {
		e := &list[i]
		name := "enrollment " + e.ID
		if e.Group {
			name = "enrollment group " + e.ID
		}
		switch {
		case e.Allocation == enrollment.Custom:
			writers = append(writers, protect.Writer{
				What: "the allocation webhook of " + name, Tags: protect.Tags{{}},
				Advice: "make sure that the webhook does not copy tags from the device's payload",
			})
		case e.Reprovision == enrollment.Reset:
			writers = append(writers, protect.Writer{
				What: name + ", which resets the twin whenever a device registers again,", Tags: protect.Tags{{}},
				Advice: "use the reprovisioning policy migrate or never",
			})
		case e.Group:
			writers = append(writers, protect.Writer{
				What: "the initial twin of " + name, Tags: leavesOf(e.Twin.Tags, nil),
				Advice: "give the enrollment group's credentials only to devices that belong there",
			})
		}
	}
	return writers
}

// leavesOf returns the paths of the values in a JSON object, which lies at path.
func leavesOf(object json.RawMessage, path []string) (leaves protect.Tags) {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil || len(members) == 0 {
		if len(path) == 0 {
			return nil
		}
		return protect.Tags{path}
	}
	for name, value := range members {
		leaves = append(leaves, leavesOf(value, append(path[:len(path):len(path)], name))...)
	}
	return leaves
}
