package fleet

import (
	"bytes"
	"strings"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
)

// partition is a table of twins that reports what happens to its devices. It implements twinfeed.Table.
//
// A load begins with a snapshot that may be hours old, and then applies the changes since. Reporting those
// would clear alarms for reasons that are long past. So the partition only collects the IDs while it loads,
// and reports the devices when it has reached the engine's position.
type partition struct {
	*twins.Table
	o        *Options
	number   int32
	follower *twinfeed.Follower
	modules  bool // the table needs the twins of modules
	followed bool // twin changes evaluate some rule

	devices  int
	selected []int // the number of devices for each selector

	loading bool
	loaded  []byte // the IDs that the load has met, each followed by a zero byte
}

func newPartition(o *Options, number int32, table twins.Options, followed bool) *partition {
	p := &partition{Table: twins.New(table), o: o, number: number, modules: len(table.Paths) > 0, followed: followed, loading: true}
	p.selected = make([]int, len(table.Selectors))
	p.follower = o.Twins.NewFollower(number, p)
	return p
}

// Reset begins a load.
func (p *partition) Reset(enrichments []twinhistory.Enrichment, from int64) error {
	p.loading, p.loaded, p.devices = true, nil, 0
	clear(p.selected)
	return p.Table.Reset(enrichments, from)
}

// Add takes a twin of the snapshot.
func (p *partition) Add(key, twin []byte) error { return p.store(p.Table.Add, key, twin) }

// Set takes a change of a twin.
func (p *partition) Set(key, twin []byte) error {
	if !p.followed || p.loading || len(twin) == 0 {
		return p.store(p.Table.Set, key, twin)
	}
	c := TwinChange{Partition: p.number, At: p.follower.Time()}
	c.Ref.Device, c.Ref.Module, _ = strings.Cut(string(key), "\x00")
	if p.Selection(string(key)).Exists() {
		c.Before = new(p.state(c.Ref))
	}
	if err := p.store(p.Table.Set, key, twin); err != nil {
		return err
	}
	// A twin whose columns and selection stay the same keeps its row. A followed table has columns.
	if c.After = p.state(c.Ref); c.Before == nil || &c.Before.Columns[0] != &c.After.Columns[0] {
		p.o.TwinChanged(c)
	}
	return nil
}

func (p *partition) state(ref device.Ref) State {
	var s twins.Sender
	_ = p.Find(&s, ref.Device, ref.Module, 0) // only scratch space can fail
	return State{s.Columns, p.Selection(ref.Device)}
}

func (p *partition) store(put func(key, twin []byte) error, key, twin []byte) error {
	if bytes.IndexByte(key, 0) >= 0 { // the key of a module
		if !p.modules {
			return nil
		}
		return put(key, twin)
	}
	id := string(key)
	before := p.Selection(id)
	if err := put(key, twin); err != nil {
		return err
	}
	after := p.Selection(id)
	if after == before {
		return nil
	}
	p.count(before, -1)
	p.count(after, 1)
	switch {
	case p.loading:
		if !before.Exists() {
			p.loaded = append(append(p.loaded, key...), 0)
		}
	case after.Exists():
		p.o.Changed(id, p.follower.Time())
	}
	return nil
}

// count adds n devices with a selection to the partition's counts.
func (p *partition) count(s Selection, n int) {
	if !s.Exists() {
		return
	}
	p.devices += n
	for i := range p.selected {
		if s.Has(i) {
			p.selected[i] += n
		}
	}
}

// finishLoading reports all devices if the follower has just completed a load.
func (p *partition) finishLoading() {
	if !p.loading || !p.follower.Complete() {
		return
	}
	loaded, now := p.loaded, p.follower.Time()
	p.loading, p.loaded = false, nil
	for key := range bytes.SplitSeq(loaded, []byte{0}) {
		ref := device.Ref{Device: string(key)}
		if !p.Selection(ref.Device).Exists() {
			continue
		}
		if p.o.Changed(ref.Device, now); p.followed {
			p.o.TwinChanged(TwinChange{Partition: p.number, Ref: ref, At: now, After: p.state(ref), Loaded: true})
		}
	}
}
