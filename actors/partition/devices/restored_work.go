package devices

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// maxListedQueues bounds the devices that RestoredWork lists by name.
const maxListedQueues = 100

// RestoredWork collects the campaigns, jobs and commands in a backup that will act on devices, and
// can hold them back. The old hub may have finished or cancelled any of them after the backup.
//
// A paused campaign normally keeps its open offers, but a held campaign must not offer an image
// that may have been found faulty. So the campaign is paused, while its parts are marked as halted,
// and the restore appends the orders that make a halted part withdraw its offers. A core applies
// these orders before it answers any request. The parts keep their revisions, so they follow the
// campaign again at its next change.
type RestoredWork struct {
	// Hold pauses the campaigns, cancels the jobs and drops the commands.
	Hold bool      `json:"held"`
	Now  time.Time `json:"-"`
	// SameLog says that the restored hub keeps the device log.
	SameLog bool `json:"-"`

	// Campaigns and Jobs have their status in the backup.
	Campaigns []RestoredCampaign `json:"campaigns,omitempty"`
	Jobs      []RestoredJob      `json:"jobs,omitempty"`
	// Commands counts the cloud-to-device messages that have not expired, and Recipients counts their
	// devices and modules. Queues lists the first of these recipients.
	Commands   int             `json:"commands"`
	Recipients int             `json:"recipients"`
	Queues     []RestoredQueue `json:"queues,omitempty"`

	// These fields describe the current partition.
	definitions []*campaign.Campaign
	offered     map[string]int64 // by campaign ID
}

// RestoredCampaign is a campaign that is running, or that is paused and may have open offers.
type RestoredCampaign struct {
	ID     string          `json:"id"`
	Image  string          `json:"image"`
	Status campaign.Status `json:"status"`
}

// RestoredJob is a job that has not ended.
type RestoredJob struct {
	ID     string           `json:"id"`
	Type   device.JobType   `json:"type"`
	Status device.JobStatus `json:"status"`
}

// RestoredQueue is the number of commands that wait for a device or module.
type RestoredQueue struct {
	Recipient string `json:"recipient"`
	Commands  int    `json:"commands"`
}

// startsWork reports whether a kind of record can give work to devices that a hold would have ended.
func startsWork(kind string) bool {
	switch kind {
	case device.KindCommand, device.KindJob, device.KindJobPart, device.KindJobStep, campaign.KindCampaign, campaign.KindPart:
		return true
	}
	return false
}

// queue counts the commands of a device, and drops them if the work is held. Dropped commands
// produce no feedback, because the old hub may already have reported their real outcome.
func (w *RestoredWork) queue(d *Device) {
	commands := 0
	for _, c := range d.Queue.Commands() {
		if c.Expires.After(w.Now) {
			commands++
		}
	}
	if w.Hold {
		d.Queue.Purge()
	}
	if commands == 0 {
		return
	}
	w.Commands += commands
	if w.Recipients++; len(w.Queues) < maxListedQueues {
		w.Queues = append(w.Queues, RestoredQueue{entityOf(d), commands})
	}
}

// value inspects a record of the state topic that is not a device or module. It returns the value
// to restore, or nil if the record is left out.
func (w *RestoredWork) value(key string, state []byte) ([]byte, error) {
	switch {
	case strings.HasPrefix(key, "/"+nameRefusals) && !w.SameLog:
		return nil, nil // the offsets are those of the old device log
	case strings.HasPrefix(key, "/"+nameJob):
		return rewrite(state, w.job)
	case strings.HasPrefix(key, "/"+nameCampaign):
		return rewrite(state, w.campaign)
	case !w.Hold:
	case strings.HasPrefix(key, "/"+nameCampaignDef):
		c := &campaign.Campaign{}
		w.definitions = append(w.definitions, c)
		return state, json.Unmarshal(state, c)
	case strings.HasPrefix(key, "/"+nameCampaignPart):
		return rewrite(state, func(p *campaign.Part) (bool, error) { return w.haltPart(key[len("/"+nameCampaignPart):], p), nil })
	case isContentKey(key):
		return nil, nil
	}
	return state, nil
}

// rewrite decodes a JSON value, and encodes it again if edit reports a change.
func rewrite[T any](state []byte, edit func(*T) (changed bool, err error)) ([]byte, error) {
	var value T
	if err := json.Unmarshal(state, &value); err != nil {
		return nil, err
	}
	if changed, err := edit(&value); err != nil || !changed {
		return state, err
	}
	return json.Marshal(&value)
}

func (w *RestoredWork) job(j *device.Job) (changed bool, err error) {
	if j.Status.Ended() {
		return false, nil
	}
	if w.Jobs = append(w.Jobs, RestoredJob{j.ID, j.Type, j.Status}); !w.Hold {
		return false, nil
	}
	return true, j.Step(device.JobActionCancel, "", w.Now.UTC())
}

func (w *RestoredWork) campaign(c *campaign.Campaign) (changed bool, err error) {
	if c.Status != campaign.Running && c.Status != campaign.Paused {
		return false, nil
	}
	if w.Campaigns = append(w.Campaigns, RestoredCampaign{c.ID, c.Image.String(), c.Status}); !w.Hold {
		return false, nil
	}
	return true, c.Step(campaign.ActionPause, campaign.Change{}, w.Now.UTC())
}

// haltPart prepares a part for the withdrawal of its offers, and reports whether the part changed.
func (w *RestoredWork) haltPart(id string, p *campaign.Part) bool {
	if w.offered == nil {
		w.offered = map[string]int64{}
	}
	if w.offered[id] = p.Counts().Offered; w.offered[id] == 0 || p.Status.Ended() {
		return false
	}
	p.Status = campaign.Halted
	return true
}

// EndPartition must be called after the last record of each partition. It calls order with the body
// of each campaign.PartSync record that the partition's core must apply first.
func (w *RestoredWork) EndPartition(order func(campaignID string, body []byte)) error {
	for _, c := range w.definitions {
		body, err := json.Marshal(campaign.Order{Campaign: c})
		if err != nil {
			return fmt.Errorf("cannot withdraw the firmware updates that campaign %s has offered to devices: %w", c.ID, err)
		}
		for left := w.offered[c.ID]; left > 0; left -= offerPage {
			order(c.ID, body)
		}
	}
	w.definitions, w.offered = nil, nil
	return nil
}
