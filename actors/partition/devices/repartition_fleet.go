package devices

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// This file has the rules of a Repartition for configurations, jobs and campaigns.

// movedConfigurations gives each new partition the newest copy of every configuration.
type movedConfigurations struct {
	newest  map[string]*configurationCopy
	counts  map[string][]ConfigurationCounts // by ID and new partition
	unswept bool                             // an old partition has not evaluated all of its devices
}

type configurationCopy struct {
	revision   int64
	value      []byte
	partitions int32 // the number of old partitions that have this revision
}

func (c *movedConfigurations) surveyCopy(r StateRecord) error {
	var found device.Configuration
	if err := json.Unmarshal(r.Value, &found); err != nil {
		return err
	}
	switch newest := entryOf(c.newest, firstField(r.Key)); {
	case newest.value == nil || found.Revision > newest.revision:
		*newest = configurationCopy{found.Revision, r.Value, 1}
	case found.Revision == newest.revision:
		newest.partitions++
	}
	return nil
}

func (c *movedConfigurations) surveySweep(r StateRecord) error {
	var s sweep
	err := json.Unmarshal(r.Value, &s)
	c.unswept = c.unswept || !s.Done
	return err
}

func (m *Repartition) countConfigured(d *Device, p int32) error {
	configured, err := d.configured()
	for _, id := range slices.Sorted(maps.Keys(configured.Status)) {
		if m.configs.counts[id] == nil {
			m.configs.counts[id] = make([]ConfigurationCounts, m.to)
		}
		counts := &m.configs.counts[id][p]
		counts.Targeted++
		if configured.Status[id] == statusApplied {
			counts.Applied++
		}
	}
	return err
}

func (m *Repartition) writeConfigurations(w *valueWriter) {
	unswept := m.configs.unswept
	for _, id := range slices.Sorted(maps.Keys(m.configs.newest)) {
		c := m.configs.newest[id]
		unswept = unswept || c.partitions < m.from
		for p := range m.to {
			w.put(p, nameConfig+id, c.value)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(m.configs.counts)) {
		for p, counts := range m.configs.counts[id] {
			if counts.Targeted > 0 {
				w.putJSON(int32(p), nameTally+id, counts)
			}
		}
	}
	if unswept { // the devices that a change had not reached can be in any new partition
		for p := range m.to {
			w.putJSON(p, nameSweep, sweep{})
		}
	}
}

// movedJob gives a part and a definition to each new partition that receives rows of the job.
type movedJob struct {
	unfinished bool
	counts     map[int32]*device.JobCounts // by new partition
	defined    bool                        // the definition has been moved
}

func (m *Repartition) surveyJob(r StateRecord) error {
	var j device.Job
	err := json.Unmarshal(r.Value, &j)
	entryOf(m.jobs, firstField(r.Key)).unfinished = !j.Settled
	return err
}

func (m *Repartition) countJobRow(r StateRecord) error {
	var row device.JobRow
	if err := json.Unmarshal(r.Value, &row); err != nil {
		return err
	}
	j := entryOf(m.jobs, firstField(r.Key))
	if j.counts == nil {
		j.counts = map[int32]*device.JobCounts{}
	}
	counts := entryOf(j.counts, m.partitionOf(secondField(r.Key)))
	counts.Total++
	counts.Add(row.Status, +1)
	return nil
}

func (m *Repartition) moveJobDefinition(r StateRecord) (copies []StateRecord, _ error) {
	if j := entryOf(m.jobs, firstField(r.Key)); !j.defined {
		j.defined = true
		for _, p := range slices.Sorted(maps.Keys(j.counts)) {
			copies = append(copies, StateRecord{p, r.Key, r.Value})
		}
	}
	return copies, nil
}

func (m *Repartition) writeJobParts(w *valueWriter) {
	for _, id := range slices.Sorted(maps.Keys(m.jobs)) {
		counts := m.jobs[id].counts
		for _, p := range slices.Sorted(maps.Keys(counts)) {
			w.putJSON(p, namePart+id, device.JobPart{Picked: true, Counts: *counts[p]})
		}
	}
}

// movedCampaign is a campaign with its old parts. A backup has only the parts of a campaign that was
// created while the backup ran. The campaign is then the zero value, which counts as unfinished.
type movedCampaign struct {
	campaign campaign.Campaign
	old      []campaign.Part
	regroup  *campaign.Regrouping // nil during the survey
}

func (m *Repartition) campaignOf(id string) *movedCampaign {
	c := entryOf(m.campaigns, id)
	if c.old == nil {
		c.old = make([]campaign.Part, m.from)
	}
	return c
}

func (m *Repartition) regroupingOf(id string) *campaign.Regrouping {
	c := m.campaignOf(id)
	if c.regroup == nil {
		c.regroup = campaign.NewRegrouping(&c.campaign, c.old, m.to)
	}
	return c.regroup
}

func (m *Repartition) surveyCampaign(r StateRecord) error {
	return json.Unmarshal(r.Value, &m.campaignOf(firstField(r.Key)).campaign)
}

func (m *Repartition) surveyCampaignPart(r StateRecord) error {
	return json.Unmarshal(r.Value, &m.campaignOf(firstField(r.Key)).old[r.Partition])
}

func (m *Repartition) countCampaignRow(r StateRecord) error {
	var row campaign.Row
	if err := json.Unmarshal(r.Value, &row); err != nil {
		return err
	}
	m.regroupingOf(firstField(r.Key)).Count(&row, r.Partition, m.partitionOf(secondField(r.Key)))
	return nil
}

func (m *Repartition) moveCampaignRow(r StateRecord) ([]StateRecord, error) {
	var row campaign.Row
	if err := json.Unmarshal(r.Value, &row); err != nil {
		return nil, err
	}
	id, deviceID := firstField(r.Key), secondField(r.Key)
	p := m.partitionOf(deviceID)
	row.Place = m.regroupingOf(id).Place(&row, r.Partition, p)
	value, err := json.Marshal(&row)
	moved := []StateRecord{{p, r.Key, value}}
	if row.Status.Open() { // the campaign ended while the backup ran
		row.Device = deviceID
		moved = append(moved, StateRecord{p, "/" + timerName(&m.campaignOf(id).campaign, &row), []byte{1}})
	}
	return moved, err
}

func (m *Repartition) writeCampaigns(w *valueWriter) {
	for _, id := range slices.Sorted(maps.Keys(m.campaigns)) {
		c, parts := m.regroupingOf(id).Result()
		w.putJSON(m.partitionOf(campaign.Key(id)), nameCampaign+id, &c)
		c.Totals = nil // no part of the definition, and as long as the number of partitions
		for p := range m.to {
			w.putJSON(p, nameCampaignDef+id, &c)
			w.putJSON(p, nameCampaignPart+id, &parts[p])
		}
	}
}
