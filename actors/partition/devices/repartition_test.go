package devices

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
)

// dealt places keys as newRollout does: d007 by its number, and all other keys in partition 0.
func dealt(partitions int) func(string) int32 {
	return func(key string) int32 {
		number, _ := strconv.Atoi(strings.TrimPrefix(key, "d"))
		return int32(number % partitions)
	}
}

// repartitioned returns a hub that is rebuilt from the moved state, or nil if work is unfinished.
func (h *rollout) repartitioned(partitions int) (*rollout, *RepartitionReport) {
	h.t.Helper()
	var records []StateRecord
	for p, f := range h.cores {
		f.take()
		for _, key := range slices.Sorted(maps.Keys(f.state)) {
			records = append(records, StateRecord{int32(p), key, f.state[key]})
		}
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
	m := NewRepartition(int32(len(h.cores)), int32(partitions), dealt(partitions))
	for _, step := range []func(StateRecord) error{m.Survey, m.Count} {
		for _, r := range records {
			h.must(step(r))
		}
	}
	report := m.Report()
	if len(report.UnfinishedJobs)+len(report.UnfinishedCampaigns) > 0 {
		return nil, report
	}
	next := newRollout(h.t, partitions, 0)
	for id := range h.home {
		next.home[id] = int(dealt(partitions)(id))
	}
	write := func(r StateRecord) error {
		f := next.cores[r.Partition]
		if f.state[r.Key] != nil {
			return fmt.Errorf("partition %d gets the key %q twice", r.Partition, r.Key)
		}
		f.state[r.Key] = r.Value
		return f.core.Restore(r.Key, r.Value)
	}
	for _, r := range records {
		moved, err := m.Move(r)
		h.must(err)
		for _, r := range moved {
			h.must(write(r))
		}
	}
	h.must(m.Finish(write))
	return next, report
}

// describe renders all that each device's own partition knows of the device, and the sums of the hub.
func (h *rollout) describe() string {
	var b strings.Builder
	for _, id := range slices.Sorted(maps.Keys(h.home)) {
		f := h.cores[h.home[id]]
		f.take()
		for _, key := range slices.Sorted(maps.Keys(f.state)) {
			if strings.Contains(key, id) && !strings.HasPrefix(key, "/"+nameCampaignRow) {
				fmt.Fprintf(&b, "%q %q\n", key, f.state[key])
			}
		}
		for _, item := range feedbackOf(f.core).items {
			if item.DeviceID == id {
				fmt.Fprintf(&b, "feedback %+v\n", item.Feedback)
			}
		}
		for _, item := range filesOf(f.core).items {
			if item.DeviceID == id {
				fmt.Fprintf(&b, "upload %s %s\n", id, item.BlobName)
			}
		}
		for _, row := range h.rows(h.home[id], "c") {
			if row.Place = 0; row.Device == id {
				fmt.Fprintf(&b, "%+v %+v\n", row, h.offer(id))
			}
		}
	}
	var job device.JobCounts
	for _, f := range h.cores {
		f.checkJobs()
		part, err := f.core.JobPart("j")
		h.must(err)
		job.Sum(part.Counts)
	}
	c, parts := h.read("c")
	fmt.Fprintf(&b, "%+v\n%v %+v\n", job, c.Sizes(), campaign.Summarize(c, parts))
	return b.String()
}

func TestStateSurvivesChangesOfThePartitionCount(t *testing.T) {
	h := newRollout(t, 4, 48)
	ids := slices.Sorted(maps.Keys(h.home))
	job := jobBody(t, "j", `{"type":"scheduleUpdateTwin","updateTwin":{"tags":{"job":1}},"queryCondition":"*"}`)
	onJob := func(p int, kind, key, action, body string) {
		h.cores[p].take() // drops earlier replies
		h.must(h.apply(p, kind, key, body, device.HeaderJob, "j", device.HeaderAction, action).Err)
	}
	onJob(0, device.KindJob, device.JobKey("j"), device.JobActionCreate, job)
	for p := range h.cores {
		onJob(p, device.KindJobPart, device.JobKey("j"), PartPick, job)
	}
	h.start(h.definition("c", "3,30,40"))
	h.must(h.act("c", campaign.ActionNext, campaign.Change{}).Err)
	h.run("c")
	for i, id := range ids { // all partitions use the same offsets, so their notifications have the same keys
		f := h.cores[h.home[id]]
		h.must(f.module(device.KindIdentity, id, "m", moduleChange(t, id, "m", "")).Err)
		for _, name := range []string{"first", "second"} {
			h.must(f.send(id, name, device.HeaderAck, "full").Err)
			h.must(f.apply(device.KindPurge, id, "").Err)
			h.must(f.apply(device.KindFile, id, fmt.Sprintf(`{"deviceId":%q,"blobName":%q}`, id, name)).Err)
		}
		h.must(f.send(id, "waits").Err)
		h.must(f.act(device.KindCommand, "s.3", id, 7, device.HeaderModule, "m").Err)
		h.must(f.provision(enrollment.KindEnrollment, id, "", &enrollment.Enrollment{ID: id}).Err)
		h.must(f.provision(enrollment.KindRegistration, id, "", &enrollment.Registration{ID: id, Group: "g"}).Err)
		h.must(f.certify(id, issueFor(time.Hour)).Err)
		if i%2 == 0 {
			h.must(f.certify(id, device.CertificateChange{Action: device.CertificateRevoke}).Err)
		}
		onJob(h.home[id], device.KindJobStep, id, device.StepApply, []string{`{"tags":{"job":1}}`, `{"tags":{"job":2}}`, "invalid"}[i%3])
		if h.offer(id) != nil && i%5 > 0 {
			h.must(h.device(campaign.KindAnswer, id, campaign.Answer{
				ID: h.offer(id).ID, Status: []campaign.RowStatus{campaign.RowSucceeded, campaign.RowFailed}[min(i%7, 1)], Detail: "error of " + id,
			}).Err)
		}
	}
	h.must(h.act("c", campaign.ActionCancel, campaign.Change{}).Err) // its offers are still open
	if _, r := h.repartitioned(2); fmt.Sprint(r.UnfinishedJobs, r.UnfinishedCampaigns) != "[j] [c]" {
		t.Fatalf("the unfinished work is not reported: %+v", r)
	}
	h.run("c")
	onJob(0, device.KindJob, device.JobKey("j"), device.JobActionEnd, "")
	h.cores[0].apply(device.KindFeedback, ids[0], "") // locks the partition's feedback

	want := h.describe()
	for _, partitions := range []int{64, 1, 7, 4} {
		if h, _ = h.repartitioned(partitions); h.describe() != want {
			t.Fatalf("with %d partitions:\n%s\nwant:\n%s", partitions, h.describe(), want)
		}
	}
	for _, id := range ids {
		wantErr(t, h.cores[h.home[id]].act(device.KindCommand, "s.3", id, 7, device.HeaderModule, "m"), device.ErrRepeated)
	}
	c, _ := h.read("c")
	for p, f := range h.cores {
		if r := f.apply(device.KindFeedback, ids[p], ""); r.Feedback == nil || len(r.Feedback.Records) != 24 {
			t.Errorf("partition %d delivers the feedback %+v", p, r.Feedback)
		}
		if _, sweeps := f.marks(); !sweeps {
			t.Errorf("partition %d would never delete its marks", p)
		}
		onJob(p, device.KindJobPart, device.JobKey("j"), PartForget, "")
		h.must(h.order(p, c, campaign.PartForget, 0).Err)
		for key := range f.state {
			if strings.HasPrefix(key, "/"+nameRow) || strings.HasPrefix(key, "/"+nameCampaignRow) {
				t.Errorf("%s remains after its job or campaign was forgotten", key)
			}
		}
	}
}

func TestConfigurationsReachAllNewPartitions(t *testing.T) {
	for reached := 1; reached <= 2; reached++ { // old partitions that had the configuration during the backup
		h := newRollout(t, 2, 12)
		for _, f := range h.cores[:reached] {
			f.configuration("c1", 1, 1, "*", `{"deviceContent":{"properties.desired.v":1}}`)
		}
		h, _ = h.repartitioned(3)
		for _, f := range h.cores {
			if s, err := f.core.Configurations(); err != nil || s.Swept != (reached == 2) || s.Counts["c1"].Applied != int64(2*reached) {
				t.Errorf("from %d partitions: %+v, %v", reached, s, err)
			}
			f.sweep()
			f.checkConfigurations()
		}
	}
}

func TestAGatewaysPartitionInheritsItsUnconfirmedBatch(t *testing.T) {
	h := newRollout(t, 6, 0)
	for p, f := range h.cores { // each partition remembers another old batch
		f.forward(uint64(10*p+2), uint64(10*p+1), int64(p))
	}
	h.cores[1].forward(99, 52, 100)
	h.cores[2].forward(99, 52, 101, 102)
	h, _ = h.repartitioned(2)
	items, err := DecodeBatchItems(h.cores[0].applyBatchRecord("", AskBatchHeaders("gw", 99)).Stored)
	if err != nil || len(items) != 3 {
		t.Errorf("the gateway's partition knows the items %v, %v", items, err)
	}
}

func TestMergedPartitionsKeepNotificationsBeyondTheLimit(t *testing.T) {
	h := newRollout(t, 2, 2)
	for id := range h.home {
		for range maxNotices/2 + 1 {
			h.must(h.device(device.KindFile, id, device.FileNotice{DeviceID: id, BlobName: "f"}).Err)
		}
	}
	h, report := h.repartitioned(1)
	if kept := len(filesOf(h.cores[0].core).items); kept != maxNotices+2 || report.ExcessNotifications != 2 {
		t.Errorf("%d notifications are kept; the report is %+v", kept, report)
	}
}

// wantRule fails unless a change of the partition count knows the kind of a record. The tests of this
// package call it for every record that a core writes to the state topic.
func wantRule(t testing.TB, key string) {
	if _, err := new(Repartition).ruleOf(key); errors.Is(err, errUnknownKind) {
		t.Errorf("Repartition.ruleOf needs a rule for records such as %q", key)
	}
}

func TestEveryNamedValueHasARepartitionRule(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	declaration, found := regexp.MustCompile(`\bname[A-Z]\w* += "(\w)"`), 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			wantRule(t, "/"+match[1])
			found++
		}
	}
	if found < 22 {
		t.Errorf("only %d names were found in the source", found)
	}
}

func TestActivityRecordsFollowTheirDevice(t *testing.T) {
	for _, key := range []string{"/Ld003", "/Ld003\x00m"} {
		if moved, err := NewRepartition(1, 5, dealt(5)).Move(StateRecord{Key: key}); err != nil || len(moved) != 1 || moved[0].Partition != 3 {
			t.Errorf("%q becomes %v, %v", key, moved, err)
		}
	}
}

func TestARepartitionRefusesWhatItDoesNotKnow(t *testing.T) {
	for _, key := range []string{"", "/", "/?d1", "\x00", "\x00f1", "\x00x12345678", "d1\x00\x00x12345678", "/" + nameMirror} {
		if err := NewRepartition(1, 2, dealt(2)).Survey(StateRecord{Key: key, Value: []byte("{}")}); err == nil {
			t.Errorf("the key %q is accepted", key)
		}
	}
}
