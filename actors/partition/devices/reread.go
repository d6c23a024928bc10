package devices

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// reread corrects the latest values of a sender, unless the sender or its history was deleted after the
// messages were read. As with forget, the whole document is written, so a rebuild need not know this kind.
func (d *Core) reread(r *partition.Record) error {
	var c latest.Correction
	if valid := json.Unmarshal(r.Value, &c) == nil && c.Wrong.Valid() && c.Right.Valid(); !valid {
		return d.reject(r, fmt.Errorf("%w: cannot decode the correction of latest values", device.ErrArgument))
	}
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	value, err := d.values.get(nameForgotten + ref.Device)
	forgotten, _ := binary.Varint(value[min(1, len(value)):]) // after the version
	d.reply(r, partition.Reply{Err: err})
	if err != nil || doc == nil || doc.Identity.GenerationID != c.Generation || c.Oldest <= forgotten || !d.activity.period.On() {
		return err
	}
	old := d.activity.latest(ref.Key(), doc.latest)
	return d.replaceLatest(ref.Key(), slices.Clone(d.merger.Correct(old, d.activity.period, &c)))
}
