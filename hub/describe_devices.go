package hub

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/fanout"
)

// Describer describes the devices that alarms are about.
type Describer struct {
	Actors *actors.Node
	// Units returns [alarm.Device.Units] for a device.
	Units func(deviceID string, twin *device.Twin) map[string]string
}

// Describe returns the labels, some tags and the units of devices. A tag may be nested, as in place.room.
// The result leaves out the devices that do not exist, and those that were not read when ctx ends.
func (s Describer) Describe(ctx context.Context, ids, tags []string) map[string]alarm.Device {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	ids = slices.DeleteFunc(ids, func(id string) bool { return device.Ref{Device: id}.Valid() != nil })

	found, errs := fanout.Gather(int32(len(ids)), func(i int32) (d alarm.Device, err error) {
		doc, err := s.Actors.Registry.Twin(ctx, device.Ref{Device: ids[i]})
		if err != nil {
			return d, err
		}

		label, _ := doc.Twin.Tags.Members().Member("label", false)
		_ = json.Unmarshal([]byte(label.Text()), &d.Label) // only a text is a label
		for _, name := range tags {
			if text := tagText(&doc.Twin, name); text != "" {
				d.Tags = append(d.Tags, [2]string{name, text})
			}
		}
		d.Units = s.Units(ids[i], &doc.Twin)
		return d, nil
	})

	devices := make(map[string]alarm.Device, len(ids))
	for i, id := range ids {
		if errs[i] == nil {
			devices[id] = found[i]
		}
	}
	return devices
}

// tagText returns a tag that is a text without its quotes, another tag as JSON, and "" for a missing tag.
func tagText(twin *device.Twin, path string) (text string) {
	tag := twin.Tags.Members()
	for name := range strings.SplitSeq(path, ".") {
		if tag, _ = tag.Member(name, true); !tag.Exists() {
			return ""
		}
	}
	if value := tag.AppendJSON(nil); json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}
