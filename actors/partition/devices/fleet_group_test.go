package devices

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
)

const milan = "tags.site = 'milan'"

func (h *rollout) moveTo(site string, ids ...string) {
	h.t.Helper()
	for _, id := range ids {
		h.must(h.device(device.KindTwin, id, `{"tags":{"site":"`+site+`"}}`).Err)
	}
}

// pickInGroup picks the devices of the job j in milan.
func (h *rollout) pickInGroup(definition string) {
	j, err := device.ParseJob("j", []byte(definition))
	h.must(err)
	j.LimitTo(milan)
	h.must(h.apply(0, device.KindJobPart, "/jobs/j", &j, device.HeaderJob, "j", device.HeaderAction, PartPick).Err)
}

// jobRows lists the devices of the job j with their statuses, and whether the group sees them.
func (h *rollout) jobRows() string {
	var all []string
	_, err := h.cores[0].core.JobRows("j", "", 100, func(r *JobDevice) bool {
		all = append(all, fmt.Sprint(r.Entity, " ", r.Row.Status, " ", r.VisibleTo(milan)))
		return true
	})
	h.must(err)
	return strings.Join(all, ", ")
}

func TestAJobChecksItsGroupAtEachStep(t *testing.T) {
	const patch = `{"tags":{"done":true}}`
	for _, action := range []string{device.StepApply, device.StepSend, device.StepCall, device.StepSkip} {
		h := newRollout(t, 1, 3)
		h.moveTo("milan", "d000", "d001")
		h.pickInGroup(`{"type":"scheduleUpdateTwin","updateTwin":` + patch + `,"queryCondition":"deviceId = 'd002' OR true"}`)
		h.moveTo("rome", "d001")
		before := h.twin("d001").ETag()
		h.must(h.device(device.KindJobStep, "d001", patch, device.HeaderJob, "j", device.HeaderAction, action).Err)
		for _, action := range []string{device.StepSkip, device.StepApply} {
			h.must(h.device(device.KindJobStep, "d000", patch, device.HeaderJob, "j", device.HeaderAction, action).Err)
		}
		if got := h.jobRows(); got != "d000 completed true, d001 cancelled false" || h.twin("d001").ETag() != before {
			t.Errorf("%s: the rows are %s", action, got)
		}
		h.cores[0].checkJobs()
	}
}

func TestAJobOfAGroupPicksModulesByTheirDevice(t *testing.T) {
	h := newRollout(t, 1, 2)
	h.moveTo("milan", "d000")
	for _, ref := range []device.Ref{{Device: "d000", Module: "m"}, {Device: "d001", Module: "m"}} {
		c := device.Change{Wanted: device.Identity{DeviceID: ref.Device, ModuleID: ref.Module, Auth: device.Auth{Type: device.AuthNone}}, Twin: []byte(`{"tags":{"site":"milan"}}`)}
		body, err := c.AppendBinary(nil)
		h.must(err)
		h.must(h.device(device.KindIdentity, ref.Device, string(body), device.HeaderModule, ref.Module).Err)
	}
	h.pickInGroup(`{"type":"scheduleUpdateTwin","updateTwin":{},"queryCondition":"FROM devices.modules"}`)
	if got := h.jobRows(); got != "d000/m scheduled true" {
		t.Errorf("the rows are %s", got)
	}
	for _, tt := range [][2]string{{milan, "d000/$edgeAgent"}, {milan, "gone"}, {"not a condition", "d000"}} {
		if inside, err := h.cores[0].core.inGroup(tt[0], tt[1]); inside || err != nil {
			t.Errorf("%s is in the group %s: %v", tt[1], tt[0], err)
		}
	}
}

func TestACampaignLetsGoOfDevicesThatLeaveItsGroup(t *testing.T) {
	h := newRollout(t, 1, 6)
	h.moveTo("milan", "d000", "d001", "d002", "d003", "d004")
	c := h.definition("c", "3,100%")
	c.LimitTo(milan)
	h.start(c)
	h.want("c", "offered offered offered waiting waiting")
	h.feedback("d001", campaign.RowInstalling)
	h.moveTo("rome", "d000", "d001", "d003")
	if h.offer("d000").Open() || strings.Contains(updateProperty(&h.twin("d000").Desired), "fw") {
		t.Error("a device that has left still has the offer")
	}
	h.must(h.act("c", campaign.ActionNext, campaign.Change{}).Err)
	h.run("c")
	h.want("c", "skipped installing offered skipped offered")

	var tally campaign.Tally
	_, left, err := h.cores[0].core.CampaignRowsInGroup("c", "", 100, func(r *campaign.Row) bool {
		tally.Count(r)
		return true
	})
	h.must(err)
	if sum := tally.Summary(c); left != 3 || sum.Total.Total() != 2 || sum.Stages[0].Offered != 1 || sum.Stages[1].Offered != 1 {
		t.Errorf("the group sees %+v, and %d devices have left", sum, left)
	}
	h.must(h.act("c", campaign.ActionCancel, campaign.Change{}).Err)
	h.run("c")
	if h.offer("d001").Cancelling || !h.offer("d002").Cancelling {
		t.Error("the cancellation does not follow the group")
	}
}

// An earlier build ignores the member group, so it must not be able to read the condition.
func TestTheStoredFormOfWorkWithAGroup(t *testing.T) {
	j, c := device.Job{Condition: "*"}, campaign.Campaign{Condition: "*"}
	j.LimitTo("tags.a")
	c.LimitTo("tags.a")
	for want, value := range map[string]any{
		`"queryCondition":"#group *","startTime":"0001-01-01T00:00:00Z","maxExecutionTimeInSeconds":0,"group":"tags.a","status"`: &j,
		`"condition":"#group *","stages":"","haltAbove":0,"wait":0,"installTime":0,"offerTime":0,"group":"tags.a","revision"`:    &c,
	} {
		if got, err := json.Marshal(value); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("stored as %s, %v", got, err)
		}
	}
	if _, err := query.ParseCondition(j.Condition); err == nil || j.Where() != "*" || c.Where() != "*" {
		t.Errorf("the stored condition %q must be invalid, and give back the original", j.Condition)
	}
}
