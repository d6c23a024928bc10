package devices

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/gemello/gemello/device"
)

// StateRecord is a record of the state topic.
type StateRecord struct {
	Partition int32
	Key       string
	Value     []byte
}

// Repartition distributes the state of all devices cores over another number of partitions.
//
// Hashing the keys again would not do. Most records belong to the partition of a device that is only a
// part of their key or value. Other records describe a partition as a whole, such as the counts of a
// job, and must be computed anew. [Repartition.ruleOf] has the rule for each kind of record.
//
// # Steps
//
// The caller reads the same records three times. Their order does not matter.
//
//  1. Survey learns what the old partitions say about themselves. The caller must not go on to step 3
//     if the report lists unfinished work.
//  2. Count adds up what each new partition receives. This is a step of its own because the stage of a
//     campaign's row depends on the old partition's quotas, which may come after the row.
//  3. Move returns the records of the new partitions. Finish then adds those that were computed.
//
// Nothing is kept for a device or a row. Memory grows with the number of partitions times the number of
// jobs, campaigns and configurations, and by eight bytes for each waiting notification.
type Repartition struct {
	from, to    int32
	partitionOf func(key string) int32

	devices   []int64 // by new partition
	configs   movedConfigurations
	jobs      map[string]*movedJob
	campaigns map[string]*movedCampaign
	notices   movedNotices
	batches   movedBatches
	marks     map[int32]bool // the new partitions that receive action marks
}

// NewRepartition prepares a change of the partition count. partitionOf returns the new partition of a
// key of the device log.
func NewRepartition(from, to int32, partitionOf func(key string) int32) *Repartition {
	return &Repartition{
		from: from, to: to, partitionOf: partitionOf, devices: make([]int64, to),
		configs: movedConfigurations{newest: map[string]*configurationCopy{}, counts: map[string][]ConfigurationCounts{}},
		jobs:    map[string]*movedJob{}, campaigns: map[string]*movedCampaign{},
		notices: movedNotices{old: map[noticeQueue][]int64{}, lengths: map[noticeQueue]int{}},
		batches: movedBatches{of: map[string][]rememberedBatch{}}, marks: map[int32]bool{},
	}
}

// Survey is step 1. It returns an error for a record of an unknown kind.
func (m *Repartition) Survey(r StateRecord) error {
	rule, err := m.ruleOf(r.Key)
	if err != nil || rule.survey == nil {
		return err
	}
	return rule.survey(r)
}

// Count is step 2.
func (m *Repartition) Count(r StateRecord) error {
	rule, err := m.ruleOf(r.Key)
	if err != nil || rule.count == nil {
		return err
	}
	return rule.count(r)
}

// Move is step 3. It returns the records that replace r, which may be none.
func (m *Repartition) Move(r StateRecord) ([]StateRecord, error) {
	rule, err := m.ruleOf(r.Key)
	if err != nil || rule.move == nil {
		return nil, err
	}
	return rule.move(r)
}

// Finish calls write with the records that describe the new partitions as a whole.
func (m *Repartition) Finish(write func(StateRecord) error) error {
	w := &valueWriter{write: write}
	m.writeConfigurations(w)
	m.writeJobParts(w)
	m.writeCampaigns(w)
	m.writeBatches(w)
	for _, p := range slices.Sorted(maps.Keys(m.marks)) {
		w.put(p, nameMarkSweep, markSweep{}.encode()) // due at once
	}
	return w.err
}

// valueWriter writes named values until the first error.
type valueWriter struct {
	write func(StateRecord) error
	err   error
}

func (w *valueWriter) put(p int32, name string, value []byte) {
	if w.err == nil {
		w.err = w.write(StateRecord{p, "/" + name, value})
	}
}

func (w *valueWriter) putJSON(p int32, name string, value any) {
	if w.err != nil {
		return
	}
	var text []byte
	text, w.err = json.Marshal(value)
	w.put(p, name, text)
}

// RepartitionReport describes a change of the partition count.
type RepartitionReport struct {
	From int32 `json:"from"`
	To   int32 `json:"to"`
	// Devices has the number of devices in each new partition.
	Devices []int64 `json:"devices"`
	// UnfinishedJobs and UnfinishedCampaigns have the IDs that prevent the change.
	UnfinishedJobs      []string `json:"unfinishedJobs,omitempty"`
	UnfinishedCampaigns []string `json:"unfinishedCampaigns,omitempty"`
	// ExcessNotifications counts the feedback and upload notifications beyond the limit of their new
	// partition. They are restored, but each new notification replaces an old one until they are read.
	ExcessNotifications int `json:"excessNotifications,omitempty"`
	// ForgetsBatches says that some edge gateways may deliver an unconfirmed batch a second time.
	ForgetsBatches bool `json:"forgetsBatches,omitempty"`
}

// Report returns what steps 1 and 2 have found.
func (m *Repartition) Report() *RepartitionReport {
	r := &RepartitionReport{From: m.from, To: m.to, Devices: m.devices, ExcessNotifications: m.notices.excess, ForgetsBatches: m.batches.forgotten}
	for _, id := range slices.Sorted(maps.Keys(m.jobs)) {
		if m.jobs[id].unfinished {
			r.UnfinishedJobs = append(r.UnfinishedJobs, id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(m.campaigns)) {
		if !m.campaigns[id].campaign.Settled {
			r.UnfinishedCampaigns = append(r.UnfinishedCampaigns, id)
		}
	}
	return r
}

func (m *Repartition) countEntity(r StateRecord) error {
	d, err := decodeState(r.Value)
	if err != nil {
		return err
	}
	ref := device.ParseKey(r.Key)
	p := m.partitionOf(ref.Device)
	if ref.Module == "" {
		m.devices[p]++
	}
	return m.countConfigured(d, p)
}

func (m *Repartition) countMark(r StateRecord) error {
	m.marks[m.partitionOf(secondField(r.Key))] = true
	_, err := decodeMark(r.Key, r.Value)
	return err
}

// entryOf returns the value of a key, and first adds a zero value if the key is absent.
func entryOf[K comparable, V any](m map[K]*V, key K) *V {
	if m[key] == nil {
		m[key] = new(V)
	}
	return m[key]
}
