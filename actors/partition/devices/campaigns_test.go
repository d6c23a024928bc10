package devices

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/windows"
)

// rollout is a hub of several devices cores with one clock. Campaigns live in partition 0.
type rollout struct {
	t     *testing.T
	cores []*fleet
	home  map[string]int // partition by device
	now   time.Time
}

// newRollout creates the devices d000, d001 and so on, and deals them out to the partitions.
func newRollout(t *testing.T, partitions, devices int) *rollout {
	h := &rollout{t: t, home: map[string]int{}, now: partitiontest.Base.Time()}
	for p := range partitions {
		h.cores = append(h.cores, newFleet(t))
		h.cores[p].core.o.Partition = int32(p)
	}
	for i := range devices {
		id := fmt.Sprintf("d%03d", i)
		h.home[id] = i % partitions
		h.create(id)
	}
	return h
}

func (h *rollout) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// apply feeds a record to a partition. A body that is no string is sent as JSON.
func (h *rollout) apply(p int, kind, key string, body any, headers ...string) partition.Reply {
	h.t.Helper()
	value, err := json.Marshal(body)
	h.must(err)
	if text, ok := body.(string); ok {
		value = []byte(text)
	}
	f := h.cores[p]
	r := partition.Record{Offset: f.core.Position(), Arrival: windows.TickOf(h.now), Key: []byte(key), Value: value}
	headers = append(headers, device.HeaderKind, kind, device.HeaderRequest, "n/1")
	for i := 0; i < len(headers); i += 2 {
		r.Headers = append(r.Headers, partition.Header{Key: headers[i], Value: []byte(headers[i+1])})
	}
	f.feed(r)
	replies := f.take().Replies
	if len(replies) != 1 {
		h.t.Fatalf("a %s record got the replies %+v", kind, replies)
	}
	return replies[0]
}

func (h *rollout) device(kind, id string, body any, headers ...string) partition.Reply {
	h.t.Helper()
	return h.apply(h.home[id], kind, id, body, headers...)
}

func (h *rollout) create(id string) {
	h.device(device.KindIdentity, id, change(h.t, id, "", device.Enabled))
}

func (h *rollout) act(id, action string, body any) partition.Reply {
	h.t.Helper()
	return h.apply(0, campaign.KindCampaign, campaign.Key(id), body, campaign.HeaderCampaign, id, device.HeaderAction, action)
}

func (h *rollout) order(p int, c *campaign.Campaign, action string, limit int) partition.Reply {
	h.t.Helper()
	return h.apply(p, campaign.KindPart, campaign.Key(c.ID), campaign.Order{Campaign: c, Limit: limit}, campaign.HeaderCampaign, c.ID, device.HeaderAction, action)
}

func (h *rollout) definition(id, stages string) *campaign.Campaign {
	parsed, err := campaign.ParseStages(stages)
	h.must(err)
	return &campaign.Campaign{
		ID: id, Image: campaign.Image{Name: "fw", Version: "2", FileName: "fw.swu", Size: 3, SHA256: "ab"}, BaseURL: "https://hub",
		Condition: "deviceId != 'other'", Stages: parsed, HaltAbove: 100, InstallTime: time.Hour, OfferTime: 24 * time.Hour,
	}
}

// start creates a campaign and runs it until it waits.
func (h *rollout) start(c *campaign.Campaign) {
	h.t.Helper()
	h.must(h.act(c.ID, campaign.ActionCreate, c).Err)
	h.run(c.ID)
}

func (h *rollout) read(id string) (*campaign.Campaign, []campaign.Part) {
	c, err := h.cores[0].core.Campaign(id)
	h.must(err)
	parts := make([]campaign.Part, len(h.cores))
	for p, f := range h.cores {
		parts[p], err = f.core.CampaignPart(id)
		h.must(err)
	}
	return c, parts
}

// run does what a runner does until there is nothing to do, and returns the campaign.
func (h *rollout) run(id string) *campaign.Campaign {
	h.t.Helper()
	for range 200 {
		c, parts := h.read(id)
		switch d := campaign.Decide(c, parts, h.now); d.Kind {
		case campaign.KindCampaign:
			h.must(h.act(id, d.Action, d.Change).Err)
		case campaign.KindPart:
			for _, p := range d.Parts {
				h.must(h.order(int(p), c, d.Action, 0).Err)
			}
		default:
			return c
		}
	}
	c, parts := h.read(id)
	h.t.Fatalf("campaign %s never comes to rest: %+v\n%+v\n%+v", id, campaign.Decide(c, parts, h.now), c, parts)
	return nil
}

func (h *rollout) rows(p int, id string) (rows []campaign.Row) {
	for after, more := "", true; more; more = after != "" {
		var err error
		after, err = h.cores[p].core.CampaignRows(id, after, 7, func(r *campaign.Row) bool {
			rows = append(rows, *r)
			return true
		})
		h.must(err)
	}
	return rows
}

// want compares the statuses of a campaign's rows in partition 0.
func (h *rollout) want(id, statuses string) {
	h.t.Helper()
	var got []string
	for _, r := range h.rows(0, id) {
		got = append(got, string(r.Status))
	}
	if strings.Join(got, " ") != statuses {
		h.t.Fatalf("the rows of %s are %v, want %s", id, got, statuses)
	}
}

func (h *rollout) offer(id string) *campaign.Offer {
	o, err := h.cores[h.home[id]].core.Offer(id)
	h.must(err)
	return o
}

// twin returns the twin of a device, or nil if the device does not exist.
func (h *rollout) twin(id string) *device.Twin {
	doc, err := h.cores[h.home[id]].core.Get(device.Ref{Device: id})
	if h.must(err); doc == nil {
		return nil
	}
	return &doc.Twin
}

func updateProperty(s *device.Section) string {
	v, _ := s.Members().Member(campaign.Property, false)
	return string(v.AppendJSON(nil))
}

func (h *rollout) report(id string, status campaign.RowStatus) {
	h.t.Helper()
	h.must(h.device(device.KindReported, id, map[string]any{campaign.Property: campaign.Answer{ID: h.offer(id).ID, Status: status}}).Err)
}

func (h *rollout) feedback(id string, status campaign.RowStatus) bool {
	return h.device(campaign.KindAnswer, id, campaign.Answer{ID: h.offer(id).ID, Status: status}).Changed
}

// stored renders the values of campaigns in a partition.
func (h *rollout) stored(p int, prefixes ...string) string {
	if prefixes == nil {
		prefixes = []string{nameCampaign, nameCampaignDef, nameOffer, nameCampaignPart, nameCampaignTimer, nameCampaignRow}
	}
	var b strings.Builder
	for _, prefix := range prefixes {
		h.must(h.cores[p].core.values.scan(prefix, "", func(name string, v []byte) (bool, error) {
			fmt.Fprintf(&b, "%s %s\n", name, v)
			return true, nil
		}))
	}
	return b.String()
}

func TestAnOfferReplacesTheDesiredPropertyInOneVersion(t *testing.T) {
	h := newRollout(t, 1, 2)
	h.device(device.KindTwin, "d000", `{"properties":{"desired":{"keep":1,"gemelloUpdate":{"signature":"old","size":{"x":1}}}}}`)
	full := map[string]string{}
	for i := range 8 {
		full[fmt.Sprint(i)] = strings.Repeat("x", 4090)
	}
	h.must(h.device(device.KindTwin, "d001", map[string]any{"properties": map[string]any{"desired": full}}).Err)
	before := h.twin("d000").Desired.Version
	h.start(h.definition("c", "100%"))

	h.want("c", "offered failed")
	want := fmt.Sprintf(`{"gemelloUpdate":{"id":%d,"name":"fw","sha256":"ab","size":3,"url":"https://hub/DEFAULT/controller/v1/d000/softwaremodules/%[1]d/artifacts/fw.swu","version":"2"},"keep":1}`, h.offer("d000").ID)
	if desired := &h.twin("d000").Desired; string(desired.AppendDocument(nil)) != want || desired.Version != before+1 {
		t.Errorf("version %d after %d: %s", desired.Version, before, desired.AppendDocument(nil))
	}
	if row := h.rows(0, "c")[1]; !strings.Contains(row.Detail, "the twin cannot take the offer") || h.offer("d001") != nil {
		t.Errorf("the row of a full twin is %+v", row)
	}
}

func TestReportedPropertiesAnswerAnOffer(t *testing.T) {
	for _, c := range []struct {
		name    string
		patches []string // ID stands for the offer's ID
		want    string
	}{
		{"installing", []string{`{"id":ID,"status":"installing"}`}, "installing"},
		{"outcome at once", []string{`{"id":"ID","status":"failed"}`}, "failed"},
		{"ID from an earlier patch", []string{`{"id":ID,"status":"installing"}`, `{"status":"succeeded"}`}, "succeeded"},
		{"status left from an earlier offer", []string{`{"id":1,"status":"succeeded"}`, `{"id":ID}`}, "offered"},
		{"ID left from an earlier offer", []string{`{"id":1}`, `{"status":"succeeded"}`}, "offered"},
		{"second outcome", []string{`{"id":ID,"status":"succeeded"}`, `{"id":ID,"status":"failed"}`}, "succeeded"},
		{"status of the hub", []string{`{"id":ID,"status":"cancelled"}`}, "offered"},
		{"refused patch", []string{`{"id":ID,"status":"succeeded","a.b":1}`}, "offered"},
		{"no object", []string{`7`, `null`}, "offered"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newRollout(t, 1, 1)
			h.start(h.definition("c", "1"))
			for _, patch := range c.patches {
				h.device(device.KindReported, "d000", `{"gemelloUpdate":`+strings.ReplaceAll(patch, "ID", fmt.Sprint(h.offer("d000").ID))+`}`)
			}
			h.want("c", c.want)
		})
	}
}

func TestFeedbackWritesTheTwinOnlyWhenTheStatusChanges(t *testing.T) {
	h := newRollout(t, 1, 1)
	h.start(h.definition("c", "1"))
	id := h.offer("d000").ID
	for _, c := range []struct {
		answer  campaign.Answer
		changed bool
	}{
		{campaign.Answer{ID: id - 1, Status: campaign.RowFailed}, false},
		{campaign.Answer{ID: id, Status: campaign.CancelConfirmed}, false},
		{campaign.Answer{ID: id, Status: campaign.RowInstalling, Detail: strings.Repeat("é", 5000)}, true},
		{campaign.Answer{ID: id, Status: campaign.RowInstalling, Detail: "50%"}, false},
		{campaign.Answer{ID: id, Status: campaign.RowSucceeded}, true},
		{campaign.Answer{ID: id, Status: campaign.RowFailed}, false},
	} {
		before := h.twin("d000").Version
		reply := h.device(campaign.KindAnswer, "d000", c.answer)
		if reply.Err != nil || reply.Changed != c.changed || (h.twin("d000").Version != before) != c.changed || len(reply.Offer.Detail) > campaign.MaxDetail {
			t.Fatalf("%s for offer %d: %+v", c.answer.Status, c.answer.ID, reply)
		}
	}
	if got := updateProperty(&h.twin("d000").Reported); got != fmt.Sprintf(`{"id":%d,"status":"succeeded","version":"2"}`, id) {
		t.Errorf("reported %s", got)
	}
}

// Six of the first 20 devices fail, or fall silent while they install.
func TestABadImageHaltsInTheFirstStage(t *testing.T) {
	for _, outcome := range []campaign.RowStatus{campaign.RowFailed, campaign.RowInstalling} {
		h := newRollout(t, 4, 60)
		def := h.definition("c", "20,50%,100%")
		def.HaltAbove = 5
		h.start(def)
		var first []string
		for id := range h.home {
			if h.offer(id).Open() {
				first = append(first, id)
				h.report(id, campaign.RowInstalling)
			}
		}
		for i, id := range first {
			if i < 14 {
				h.report(id, campaign.RowSucceeded)
			} else {
				h.report(id, outcome)
			}
		}
		h.run("c")
		h.now = h.now.Add(def.InstallTime)
		h.run("c")
		c, parts := h.read("c")
		if total := campaign.Summarize(c, parts).Total; c.Status != campaign.Halted || c.Stage != 1 || total.Failed != 6 || total.Waiting != 40 {
			t.Errorf("%s: the campaign is %s in stage %d with %+v", outcome, c.Status, c.Stage, total)
		}
	}
}

func TestAHaltWithdrawsOffersAndResumeRepeatsThem(t *testing.T) {
	h := newRollout(t, 1, 4)
	def := h.definition("c", "3,4")
	def.HaltAbove = 0
	h.start(def)
	running, _ := h.read("c")
	withdrawn := h.offer("d000").ID
	h.report("d001", campaign.RowInstalling)
	h.report("d002", campaign.RowFailed)
	h.run("c")
	h.order(0, running, campaign.PartOffer, 0) // from a runner that has not seen the halt
	h.report("d000", campaign.RowSucceeded)
	h.want("c", "waiting installing failed waiting")
	if got := updateProperty(&h.twin("d000").Desired); got != "null" || h.offer("d000").Open() {
		t.Fatalf("the withdrawn offer is %s", got)
	}

	c, parts := h.read("c")
	resume, err := campaign.CheckResume(c, parts, new(50.0))
	h.must(err)
	h.must(h.act("c", campaign.ActionResume, resume).Err)
	h.run("c")
	h.want("c", "offered installing failed waiting")
	if h.offer("d000").ID <= withdrawn {
		t.Errorf("offer %d follows offer %d", h.offer("d000").ID, withdrawn)
	}
}

func TestOffersTimeOutByRecordTime(t *testing.T) {
	h := newRollout(t, 1, 3)
	h.start(h.definition("c", "100%"))
	h.report("d000", campaign.RowInstalling)
	h.report("d001", campaign.RowSucceeded)
	for _, step := range []struct {
		after time.Duration
		want  string
	}{
		{time.Hour - time.Millisecond, "installing succeeded offered"},
		{time.Millisecond, "failed succeeded offered"},
		{23 * time.Hour, "failed succeeded unreached"},
	} {
		h.now = h.now.Add(step.after)
		c, _ := h.read("c")
		h.order(0, c, campaign.PartSync, 0)
		h.want("c", step.want)
	}
	if c := h.run("c"); c.Status != campaign.Completed || updateProperty(&h.twin("d002").Desired) != "null" || updateProperty(&h.twin("d001").Desired) == "null" {
		t.Errorf("the campaign is %s, and the unreached device has %s", c.Status, updateProperty(&h.twin("d002").Desired))
	}
}

func TestCancelAsksDevicesToStop(t *testing.T) {
	h := newRollout(t, 1, 4)
	h.start(h.definition("c", "3,4"))
	h.report("d001", campaign.RowInstalling)
	h.report("d002", campaign.RowInstalling)
	h.must(h.act("c", campaign.ActionCancel, "").Err)
	if h.run("c").Settled || !h.offer("d000").Cancelling || !h.offer("d001").Cancelling || h.offer("d003") != nil {
		t.Fatal(h.stored(0))
	}
	h.want("c", "cancelled installing installing cancelled")
	if !h.feedback("d001", campaign.CancelConfirmed) || !h.feedback("d002", campaign.CancelRejected) || h.feedback("d002", campaign.CancelConfirmed) {
		t.Fatal("only the first answer to a cancellation must count")
	}
	h.want("c", "cancelled cancelled installing cancelled")

	h.start(h.definition("later", "100%"))
	h.want("later", "offered offered skipped offered")
	h.feedback("d002", campaign.RowSucceeded)
	if !h.run("c").Settled || h.offer("d000").Cancelling {
		t.Fatal(h.stored(0))
	}
}

func TestADeletedDeviceLeavesItsCampaigns(t *testing.T) {
	h := newRollout(t, 1, 4)
	h.start(h.definition("c", "2,4"))
	for _, id := range []string{"d000", "d002"} {
		h.must(h.device(device.KindDelete, id, "").Err)
		h.create(id)
	}
	h.report("d001", campaign.RowSucceeded)
	h.run("c")
	h.want("c", "skipped succeeded skipped offered")
	if o := h.offer("d000"); o != nil {
		t.Errorf("a new device has inherited %+v", o)
	}
}

func TestLargeCampaignsArePagedAndForgotten(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newRollout(t, 1, pickPage+20)
	h.start(h.definition("c", "250,100%"))
	if err := h.act("c", campaign.ActionForget, "").Err; !errors.Is(err, campaign.ErrState) {
		t.Fatalf("forgetting a running campaign: %v", err)
	}
	h.act("c", campaign.ActionCancel, "")
	c := h.run("c")
	if _, parts := h.read("c"); !c.Settled || parts[0].Counts().Cancelled != pickPage+20 {
		t.Fatalf("%+v", parts)
	}
	last := h.offer("d000").ID
	if h.order(0, c, campaign.PartForget, 0).CampaignPart == nil || h.order(0, c, campaign.PartForget, 0).CampaignPart != nil {
		t.Fatal("forgetting must take two pages")
	}
	h.must(h.act("c", campaign.ActionForget, "").Err)
	if left := h.stored(0, nameCampaign, nameCampaignDef, nameCampaignPart, nameCampaignRow, nameCampaignTimer); left != "" || h.offer("d000") != nil {
		t.Fatal(left)
	}
	if h.start(h.definition("c", "1")); h.offer("d000").ID != last+1 {
		t.Errorf("offer %d follows offer %d", h.offer("d000").ID, last)
	}
}

// The partitions of a backup are not from exactly the same moment.
func TestACampaignContinuesFromAnUnevenBackup(t *testing.T) {
	for _, older := range []int{0, 1} {
		h := newRollout(t, 2, 4)
		h.must(h.act("c", campaign.ActionCreate, h.definition("c", "100%")).Err)
		h.cores[older].flush()
		h.run("c")
		h.act("c", campaign.ActionPause, "")
		h.run("c")
		h.act("c", campaign.ActionResume, "")
		h.reopen(older)
		h.run("c")
		for id := range h.home {
			h.report(id, campaign.RowSucceeded)
		}
		if c := h.run("c"); c.Status != campaign.Completed {
			t.Errorf("with an older partition %d, the campaign is %s", older, c.Status)
		}
	}
}

func TestASalvagedCampaignEndsTheOffersOfItsParts(t *testing.T) {
	h := newRollout(t, 2, 4)
	h.cores[0].flush()
	h.start(h.definition("c", "100%"))
	h.report("d001", campaign.RowInstalling)
	h.reopen(0) // loses the campaign
	definitions, err := h.cores[1].core.CampaignDefinitions("", 10)
	h.must(err)
	_, parts := h.read("c")
	c := &definitions[0]
	c.Revision = parts[1].Revision + 1
	h.must(h.act("c", campaign.ActionSalvage, c).Err)
	if h.run("c").Settled || !h.offer("d001").Cancelling || updateProperty(&h.twin("d003").Desired) != "null" {
		t.Fatal(h.stored(1))
	}
	h.now = h.now.Add(c.InstallTime)
	if !h.run("c").Settled || h.offer("d001").Open() {
		t.Fatal(h.stored(1))
	}
	if err := h.act("c", campaign.ActionSalvage, c).Err; !errors.Is(err, campaign.ErrExists) {
		t.Errorf("salvaging a campaign that exists: %v", err)
	}
}

// reopen replaces a core with one that has only what the core last saved.
func (h *rollout) reopen(p int) {
	h.cores[p].open(h.cores[p].core.Position())
	h.cores[p].core.o.Partition = int32(p)
}

func TestBadCampaignRecordsChangeNothing(t *testing.T) {
	h := newRollout(t, 1, 1)
	h.start(h.definition("c", "1"))
	c, _ := h.read("c")
	modules := h.definition("m", "1")
	modules.Condition = "FROM devices.modules WHERE moduleId = 'a'"
	before := h.stored(0)
	for i, bad := range []struct {
		reply partition.Reply
		want  error
	}{
		{h.act("c", campaign.ActionCreate, c), campaign.ErrExists},
		{h.act("x", campaign.ActionCreate, c), device.ErrArgument},
		{h.act("x", campaign.ActionCreate, "{"), device.ErrFormat},
		{h.act("m", campaign.ActionCreate, modules), device.ErrArgument},
		{h.act("x", campaign.ActionPause, ""), campaign.ErrNotFound},
		{h.act("c", campaign.ActionPause, "["), device.ErrFormat},
		{h.act("c", campaign.ActionHalt, campaign.Change{Revision: 1}), campaign.ErrStale},
		{h.act("c", "explode", ""), device.ErrArgument},
		{h.order(0, c, "explode", 0), device.ErrArgument},
		{h.apply(0, campaign.KindPart, "/", "{}", campaign.HeaderCampaign, "c", device.HeaderAction, campaign.PartOffer), device.ErrArgument},
		{h.device(campaign.KindAnswer, "d000", "{"), device.ErrFormat},
	} {
		if !errors.Is(bad.reply.Err, bad.want) {
			t.Errorf("record %d: %v, want %v", i, bad.reply.Err, bad.want)
		}
	}
	if after := h.stored(0); after != before {
		t.Errorf("before:\n%safter:\n%s", before, after)
	}
}

func TestTheStoredFormOfCampaigns(t *testing.T) {
	h := newRollout(t, 1, 3)
	h.now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	h.start(h.definition("c", "2,100%"))
	h.report("d000", campaign.RowFailed)
	const definition = `{"id":"c","image":{"name":"fw","version":"2","fileName":"fw.swu","size":3,"sha256":"ab","sha1":"","md5":"","added":"0001-01-01T00:00:00Z"},` +
		`"baseUrl":"https://hub","condition":"deviceId != 'other'","stages":"2,100%","haltAbove":100,"wait":0,"installTime":3600000000000,"offerTime":86400000000000,`
	const want = `Cc ` + definition + `"revision":2,"status":"running","stage":1,"totals":[3],"begun":["2026-01-01T00:00:00Z"],"created":"2026-01-01T00:00:00Z"}
Dc ` + definition + `"revision":1,"status":"running","stage":0,"created":"2026-01-01T00:00:00Z"}
Od000 {"id":189388800,"campaign":"c"}
Od001 {"id":189388800,"campaign":"c"}
Pc {"revision":2,"status":"running","stage":1,"picked":true,"total":3,"cursor":"d001","quotas":[2,3],"stages":[{"offered":1,"failed":1,"lastOutcome":"2026-01-01T00:00:00Z"},{"waiting":1}],"failures":[{"reason":"the device gave no reason","count":1}],"due":"2026-01-02T00:00:00Z"}
Tc/o0006475c63f7a000d001 ` + "\x01" + `
Wc/d000 {"place":0,"status":"failed","offerId":189388800,"offers":1,"offered":"2026-01-01T00:00:00Z","began":"2026-01-01T00:00:00Z","ended":"2026-01-01T00:00:00Z"}
Wc/d001 {"place":1,"status":"offered","offerId":189388800,"offers":1,"offered":"2026-01-01T00:00:00Z"}
Wc/d002 {"place":2,"status":"waiting"}
`
	if got := h.stored(0); got != want {
		t.Errorf("stored:\n%swant:\n%s", got, want)
	}
}
