package fleet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Options configure a View. All fields are required, unless their comments say otherwise.
type Options struct {
	Twins      *twinfeed.Keeper
	Partitions int32
	// MaxBytes limits the memory for twin columns; 0 is 256 MiB. See [View.Problem].
	MaxBytes int64

	// Changed reports each device of a partition that was just loaded, and later each device that is created
	// or whose selection changes. It does not report deletions. Follow and Await call it. It may keep the ID,
	// and may ask the view about that device.
	Changed func(id string, at time.Time)

	// Follows reports whether twin changes evaluate a rule. While such a rule exists, TwinChanged reports each
	// change of the columns or the selection of a twin, and each device of a partition that was just loaded.
	// Both may be nil.
	Follows     func(rule string) bool
	TwinChanged func(TwinChange)
}

// TwinChange is a version of a twin that the view has applied or loaded. Its values never change.
type TwinChange struct {
	Partition int32
	Ref       device.Ref
	At        time.Time // when the version was written to the twin history
	// Before is nil if the twin is new or was loaded.
	Before *State
	After  State
	Loaded bool
}

// State is what the view knows of a twin. A module has the selection of its device.
type State struct {
	Columns   []windows.Value
	Selection Selection
}

const defaultMaxBytes = 256 << 20

// Selection says whether a device exists, and which conditions select it.
type Selection = twins.Selection

// Needed reports whether a rule needs the view.
func Needed(r *alarm.Rule) bool { return twins.NeededBy(r) }

// View is what the alarm engine knows of the devices. It is used by one goroutine.
type View struct {
	o          Options
	paths      [][]string
	listing    []ruleVersion  // of the rules that must be told of every device
	selectors  map[string]int // the index of each condition
	partitions []*partition   // nil while no rule needs the view
	sender     twins.Sender
}

type ruleVersion struct {
	name    string
	applied int64
}

// New returns a view that has no rules. The caller closes it.
func New(o Options) *View {
	if o.MaxBytes == 0 {
		o.MaxBytes = defaultMaxBytes
	}
	return &View{o: o}
}

// SetRules gives the view all rules, and the paths of the twin columns that their conditions read. If the
// rules need other columns, or a rule needs to be told of all devices, the view forgets everything, and
// each partition is loaded again by the next Follow or Await.
//
// The error names a rule whose condition for devices is invalid. That rule selects no device, and the view
// serves the other rules all the same.
func (v *View) SetRules(rules []alarm.Stored, paths [][]string) error {
	if !slices.ContainsFunc(rules, func(r alarm.Stored) bool { return Needed(&r.Rule) }) {
		v.Close()
		return nil
	}
	var (
		listing  []ruleVersion
		invalid  error
		followed bool
	)
	selectors, queries := map[string]int{}, []*query.Query{}
	for i := range rules {
		r := &rules[i]
		follows := v.o.Follows != nil && v.o.Follows(r.Name)
		if followed = followed || follows; follows || twins.ListsDevices(&r.Rule) {
			listing = append(listing, ruleVersion{r.Name, r.Applied.UnixNano()})
		}
		if _, known := selectors[r.Devices]; known || r.Devices == "" {
			continue
		}
		if q, err := twins.ParseSelector(r.Devices); err != nil {
			invalid = fmt.Errorf("cannot select the devices of alarm rule %q: %w", r.Name, err)
		} else {
			selectors[r.Devices], queries = len(queries), append(queries, q)
		}
	}
	isNew := func(r ruleVersion) bool { return !slices.Contains(v.listing, r) }
	if v.Active() && slices.EqualFunc(paths, v.paths, slices.Equal) && !slices.ContainsFunc(listing, isNew) {
		return invalid
	}
	v.closePartitions()
	v.paths, v.listing, v.selectors = paths, listing, selectors
	table := twins.Options{Paths: paths, Selectors: queries, MaxBytes: v.o.MaxBytes / int64(v.o.Partitions)}
	for p := range v.o.Partitions {
		v.partitions = append(v.partitions, newPartition(&v.o, p, table, followed))
	}
	return invalid
}

// Active reports whether a rule needs the view. An inactive view knows no devices, and never waits.
func (v *View) Active() bool { return v.partitions != nil }

// has reports whether the view is active and has a table for a partition. Somebody may have added
// partitions to the device log in an external Kafka cluster. No device belongs to those.
func (v *View) has(partition int32) bool { return int(partition) < len(v.partitions) }

// Ready reports whether all partitions are loaded, or the view is inactive.
func (v *View) Ready() bool {
	return !slices.ContainsFunc(v.partitions, func(p *partition) bool { return p.loading })
}

// Follow applies the committed changes of a partition that precede the engine's next unread offset. It
// does not wait for changes that are not committed yet.
func (v *View) Follow(ctx context.Context, partition int32, next int64) error {
	if !v.has(partition) {
		return nil
	}
	p := v.partitions[partition]
	if err := p.follower.Follow(ctx, next); err != nil {
		return fmt.Errorf("cannot follow the twins of partition %d: %w", partition, err)
	}
	p.finishLoading()
	return nil
}

// Await makes the view of a partition that of a message's offset. If it returns a channel, the devices core
// has not committed that offset yet, and the caller calls Await again when the channel is closed.
func (v *View) Await(ctx context.Context, partition int32, offset int64) (wait <-chan struct{}, err error) {
	if !v.has(partition) || v.partitions[partition].follower.Holds(offset) {
		return nil, nil
	}
	p := v.partitions[partition]
	if wait, err = p.follower.Await(ctx, offset); err != nil {
		return nil, fmt.Errorf("cannot read the twins of partition %d: %w", partition, err)
	}
	p.finishLoading()
	return wait, nil
}

// Twin returns the twin columns of a device, or of its module. The values never change, so the caller may
// keep them.
func (v *View) Twin(partition int32, deviceID, moduleID string) []windows.Value {
	if !v.has(partition) {
		return nil
	}
	_ = v.partitions[partition].Find(&v.sender, deviceID, moduleID, 0) // only scratch space can fail
	return v.sender.Columns
}

// Selector returns the index of a rule's Devices condition for [Selection.Has]. It is valid until the next
// SetRules.
func (v *View) Selector(condition string) int {
	if condition == "" {
		return twins.Everything
	}
	if i, ok := v.selectors[condition]; ok {
		return i
	}
	return twins.Nothing
}

// Selection returns the selection of a device.
func (v *View) Selection(partition int32, deviceID string) Selection {
	if !v.has(partition) {
		return ""
	}
	return v.partitions[partition].Selection(deviceID)
}

// Selects reports whether a rule's Devices condition selects a device.
func (v *View) Selects(condition, deviceID string) bool {
	return v.Selection(eventlog.Partition([]byte(deviceID), v.o.Partitions), deviceID).Has(v.Selector(condition))
}

// SelectsNone reports whether the hub has devices, and a rule's Devices condition selects none of them.
func (v *View) SelectsNone(condition string) bool {
	i, known := v.selectors[condition]
	if !known || !v.Ready() {
		return false
	}
	devices, selected := 0, 0
	for _, p := range v.partitions {
		devices += p.devices
		selected += p.selected[i]
	}
	return devices > 0 && selected == 0
}

// EachState calls visit at least once for each state that a twin has. A module counts as selected.
func (v *View) EachState(visit func(State)) {
	for _, p := range v.partitions {
		p.EachDistinct(func(columns []windows.Value, s Selection) { visit(State{columns, s}) })
	}
}

// Keep tells retention that the engine would continue at an offset of the device log after a restart.
func (v *View) Keep(partition int32, offset int64) {
	if v.has(partition) {
		v.o.Twins.Hold(partition, offset)
	}
}

// Problem returns a text for users if some twin columns did not fit into memory, and otherwise "".
func (v *View) Problem() string {
	if !slices.ContainsFunc(v.partitions, func(p *partition) bool { return p.Dropped() }) {
		return ""
	}
	return "the twin values that alarm rules read do not fit into memory, so they are NULL for some devices; read fewer or smaller $twin fields, or give the node more memory"
}

// Close releases the view's memory, and its hold on the twin history.
func (v *View) Close() {
	for _, p := range v.partitions {
		v.o.Twins.Release(p.number)
	}
	v.closePartitions()
}

func (v *View) closePartitions() {
	for _, p := range v.partitions {
		p.follower.Close()
	}
	v.partitions, v.listing, v.selectors = nil, nil, nil
}
