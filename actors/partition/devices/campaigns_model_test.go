package devices

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/dev/soak"
)

// TestCampaignsUnderFaults runs two overlapping campaigns with a runner whose records are lost,
// repeated and delayed, while devices answer, operators intervene and cores restart.
func TestCampaignsUnderFaults(t *testing.T) {
	seeds := 6
	if !soak.On() {
		seeds = 2
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { newCampaignModel(t, seed).play(200) })
	}
}

// campaignModel checks a rollout against its rows alone, without the counts that Decide uses.
type campaignModel struct {
	*rollout
	rng     *rand.Rand
	ids     []string                // of the campaigns
	sent    []func()                // records of runners, any of which may arrive again
	seen    map[string]campaign.Row // by campaign and device, at the last check
	stopped map[string]bool         // campaigns that are not running, as all partitions know
	halts   map[string]int
}

const modelDevices = 14

func newCampaignModel(t *testing.T, seed uint64) *campaignModel {
	rng := rand.New(rand.NewPCG(seed, 1))
	m := &campaignModel{
		rollout: newRollout(t, 1+rng.IntN(3), modelDevices), rng: rng, ids: []string{"a", "b"},
		seen: map[string]campaign.Row{}, stopped: map[string]bool{}, halts: map[string]int{},
	}
	for i, id := range m.ids {
		c := m.definition(id, []string{"2,50%,100%", "1,5%,4,9", "100%"}[rng.IntN(3)])
		c.Condition = []string{"deviceId < 'd012'", "deviceId > 'd007'"}[i]
		c.HaltAbove, c.Wait, c.OfferTime = []float64{0, 30, 100}[rng.IntN(3)], time.Duration(rng.IntN(2))*10*time.Minute, 3*time.Hour
		m.must(m.act(id, campaign.ActionCreate, c).Err)
	}
	return m
}

func (m *campaignModel) play(steps int) {
	for range steps {
		id, deviceID := m.ids[m.rng.IntN(2)], fmt.Sprintf("d%03d", m.rng.IntN(modelDevices))
		switch n := m.rng.IntN(100); {
		case n < 35:
			m.decide(id)
		case n < 48 && len(m.sent) > 0:
			m.sent[m.rng.IntN(len(m.sent))]()
		case n < 80:
			m.answer(deviceID)
		case n < 89:
			m.now = m.now.Add(time.Duration(m.rng.IntN(30)) * time.Minute)
		case n < 95:
			m.operate(id)
		case n < 96:
			m.device(device.KindDelete, deviceID, "")
			m.check()
			m.create(deviceID)
		default:
			m.restart(m.rng.IntN(len(m.cores)))
		}
		m.check()
	}
	// Without faults, and with an operator who insists, every campaign ends.
	for _, id := range m.ids {
		for round := 0; !m.run(id).Settled; round++ {
			if round == 30 {
				m.t.Fatalf("campaign %s does not end:\n%s", id, m.stored(0))
			}
			m.act(id, campaign.ActionResume, campaign.Change{HaltAbove: new(100.0)})
			if m.run(id).Cause == campaign.CauseHalf {
				m.act(id, campaign.ActionNext, "")
			}
			m.now = m.now.Add(4 * time.Hour)
		}
		m.halts[id], m.stopped[id] = 1000, false
		m.check()
	}
}

// decide takes one step of a runner. A record that is lost now can still arrive later.
func (m *campaignModel) decide(id string) {
	c, parts := m.read(id)
	d := campaign.Decide(c, parts, m.now)
	send := func(record func()) {
		if m.sent = append(m.sent, record); m.rng.IntN(4) > 0 {
			record()
		}
	}
	if d.Action == campaign.ActionAdvance || d.Action == campaign.ActionComplete {
		m.checkStageEnd(c, d.Action)
	}
	if d.Kind == campaign.KindCampaign {
		send(func() {
			if m.act(id, d.Action, d.Change).Err == nil && d.Action == campaign.ActionHalt {
				m.halts[id]++
			}
		})
	}
	for _, p := range d.Parts {
		limit := m.rng.IntN(3)
		send(func() { m.must(m.order(int(p), c, d.Action, limit).Err) })
	}
}

func (m *campaignModel) answer(id string) {
	o := m.offer(id)
	if o == nil {
		return
	}
	statuses := []campaign.RowStatus{campaign.RowInstalling, campaign.RowSucceeded, campaign.RowSucceeded, campaign.RowSucceeded, campaign.RowFailed, campaign.CancelConfirmed}
	if status := statuses[m.rng.IntN(len(statuses))]; m.rng.IntN(2) == 0 {
		m.report(id, status)
	} else {
		m.feedback(id, status)
	}
}

func (m *campaignModel) operate(id string) {
	c, parts := m.read(id)
	var action string
	var change campaign.Change
	var err error
	switch n := m.rng.IntN(16); {
	case n == 0:
		action = campaign.ActionCancel
	case n < 4:
		action = campaign.ActionPause
	case n < 7:
		action = campaign.ActionNext
		change, err = campaign.CheckNext(c, parts)
	default:
		action = campaign.ActionResume
		change, err = campaign.CheckResume(c, parts, new(min(100, c.HaltAbove+40)))
	}
	if err != nil {
		return
	}
	if c = m.act(id, action, change).Campaign; c == nil {
		return
	}
	if m.stopped[id] = c.Status != campaign.Running; m.stopped[id] {
		for p := range m.cores {
			m.must(m.order(p, c, campaign.PartSync, 0).Err)
		}
	}
}

// restart recovers a core from its store, or from the state topic as after a lost disk or a backup.
func (m *campaignModel) restart(p int) {
	f, before := m.cores[p], m.stored(p)
	if f.flush(); m.rng.IntN(2) == 0 {
		m.reopen(p)
	} else {
		f.store = partitiontest.Memory{}
		m.reopen(p)
		for key, value := range f.state {
			m.must(f.core.Restore(key, value))
		}
	}
	if after := m.stored(p); after != before {
		m.t.Fatalf("before the restart:\n%safter:\n%s", before, after)
	}
}

// checkStageEnd checks that the rows allow the runner to leave the current stage.
func (m *campaignModel) checkStageEnd(c *campaign.Campaign, action string) {
	var began, failed, reached, succeeded int
	for p := range m.cores {
		for _, r := range m.rows(p, c.ID) {
			if r.Status == campaign.RowFailed {
				failed++
			}
			if !r.Began.IsZero() && r.Status != campaign.RowSkipped {
				began++
			}
			if r.Stage == c.Stage && r.Status != campaign.RowUnreached && r.Status != campaign.RowSkipped {
				reached++
			}
			if r.Stage == c.Stage && r.Status == campaign.RowSucceeded {
				succeeded++
			}
			early := r.Stage == c.Stage && (r.Status == campaign.RowInstalling || m.now.Sub(r.Ended) < c.Wait)
			if r.Stage > 0 && r.Stage <= c.Stage && r.Status == campaign.RowWaiting || action == campaign.ActionAdvance && early || action == campaign.ActionComplete && r.Status.Open() {
				m.t.Fatalf("%s at %s in stage %d despite %+v", action, m.now, c.Stage, r)
			}
		}
	}
	if float64(failed*100) > c.HaltAbove*float64(began) || !c.Waived && 2*succeeded < reached || action == campaign.ActionAdvance && succeeded == 0 {
		m.t.Fatalf("%s after %d of %d failed in all, and %d of %d succeeded in the stage", action, failed, began, succeeded, reached)
	}
}

// check compares the rows with their past, and with the parts, timers, offers and twins.
func (m *campaignModel) check() {
	for _, id := range m.ids {
		c, parts := m.read(id)
		perStage := make([]int64, len(c.Stages)+1)
		for p := range parts {
			rows := m.rows(p, id)
			for _, r := range rows {
				m.checkRow(c, r)
				perStage[r.Stage]++
			}
			m.checkPart(c, p, &parts[p], rows)
		}
		if slices.ContainsFunc(parts, func(p campaign.Part) bool { return p.Quotas == nil }) {
			continue
		}
		var size int64
		for i, want := range c.Sizes() {
			if size += perStage[i+1]; size != want {
				m.t.Fatalf("campaign %s has %v rows by stage, but the sizes %v", id, perStage, c.Sizes())
			}
		}
	}
}

func (m *campaignModel) checkRow(c *campaign.Campaign, r campaign.Row) {
	old := m.seen[c.ID+r.Device]
	m.seen[c.ID+r.Device] = r
	offer, problem := m.offer(r.Device), ""
	switch offered := r.Offers > old.Offers; {
	case !old.Ended.IsZero() && (r.Status != old.Status || !r.Ended.Equal(old.Ended)):
		problem = "a second outcome"
	case offered && m.stopped[c.ID]:
		problem = "an offer after a pause or cancellation"
	case offered && (r.Stage == 0 || r.Stage > c.Stage):
		problem = "an offer before its stage"
	case offered && r.OfferID <= old.OfferID:
		problem = "an offer ID that does not grow"
	case r.Offers > 1+m.halts[c.ID]:
		problem = "a second offer without a halt"
	case r.Status.Open() && (!offer.Open() || offer.Campaign != c.ID || offer.ID != r.OfferID):
		problem = "an open offer that is not the device's current offer"
	case r.Status.Open() && !strings.Contains(updateProperty(&m.twin(r.Device).Desired), fmt.Sprintf(`"id":%d,`, r.OfferID)):
		problem = "an open offer that is not in the twin"
	default:
		return
	}
	m.t.Fatalf("campaign %s in stage %d has %s: %+v after %+v", c.ID, c.Stage, problem, r, old)
}

func (m *campaignModel) checkPart(c *campaign.Campaign, p int, part *campaign.Part, rows []campaign.Row) {
	counted := append([]campaign.Counts{part.Rest}, part.Stages...)
	actual := make([]map[campaign.RowStatus]int64, len(counted))
	for i := range actual {
		actual[i] = map[campaign.RowStatus]int64{}
	}
	open := 0
	for _, r := range rows {
		actual[r.Stage][r.Status]++
		if r.Status.Open() {
			open++
		}
		if r.Status.Open() && r.Deadline(c).Before(part.Due) || part.Picked && r.Status == campaign.RowWaiting && r.Device <= part.Cursor {
			m.t.Fatalf("the part %+v overlooks %+v", part, r)
		}
	}
	for stage := range counted {
		for _, s := range campaign.RowStatuses() {
			if counted[stage].Of(s) != actual[stage][s] {
				m.t.Fatalf("stage %d counts %+v, but has %v", stage, counted[stage], actual[stage])
			}
		}
	}
	if timers := m.stored(p, nameCampaignTimer+c.ID+"/"); strings.Count(timers, "\n") != open || part.Due.IsZero() != (open == 0) {
		m.t.Fatalf("%d rows are open, the part is due at %s, and the timers are:\n%s", open, part.Due, timers)
	}
}
