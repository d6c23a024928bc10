package actors_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/fleet"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// campaignNode is a node with 12 devices and one campaign at a time.
type campaignNode struct {
	*jobNode
	id      string
	metrics *prometheus.Registry
}

func (h *campaignNode) restart(history time.Duration) {
	h.t.Helper()
	if h.node != nil {
		h.stop()
	}
	h.metrics = prometheus.NewRegistry()
	h.startWith(func(o *actors.Options) { o.Registerer, o.JobHistory = h.metrics, history })
	h.eventually("all partitions", func() bool {
		_, err := h.node.Jobs(h.t.Context(), "", "", "", 1)
		return err == nil
	})
}

func (h *campaignNode) definition(id, stages string) campaign.Campaign {
	parsed, err := campaign.ParseStages(stages)
	if err != nil {
		h.t.Fatal(err)
	}
	h.id = id
	return campaign.Campaign{ID: id, Image: campaign.Image{Name: "fw", Version: id, FileName: "fw.bin"}, BaseURL: "https://hub.example",
		Condition: "*", Stages: parsed, HaltAbove: 5, InstallTime: time.Hour, OfferTime: time.Hour}
}

func (h *campaignNode) must(v fleet.CampaignView, err error) fleet.CampaignView {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
	return v
}

func (h *campaignNode) reach(what string, holds func(*campaign.Campaign, campaign.Counts) bool) (v fleet.CampaignView) {
	h.t.Helper()
	h.eventually(what, func() bool {
		var err error
		v, err = h.node.Campaigns.Get(h.t.Context(), h.id)
		return err == nil && holds(&v.Campaign, v.Summary.Total)
	})
	return v
}

func (h *campaignNode) offered(n int64) {
	h.t.Helper()
	h.reach(fmt.Sprint(n, " open offers"), func(_ *campaign.Campaign, total campaign.Counts) bool { return total.Offered == n })
}

// rowsWith reads the rows in small pages.
func (h *campaignNode) rowsWith(status campaign.RowStatus) (all []campaign.Row) {
	h.t.Helper()
	for q := (fleet.RowQuery{Status: status, Limit: 3}); ; {
		rows, next, err := h.node.Campaigns.Rows(h.t.Context(), h.id, q)
		if err != nil || len(rows) > q.Limit {
			h.t.Fatalf("%d rows: %v", len(rows), err)
		}
		if all, q.After = append(all, rows...), next; next == "" {
			return all
		}
	}
}

func (h *campaignNode) answer(status campaign.RowStatus, rows ...campaign.Row) {
	h.t.Helper()
	for _, row := range rows {
		if changed, err := h.node.Campaigns.Answer(h.t.Context(), row.Device, campaign.Answer{ID: row.OfferID, Status: status}); err != nil || !changed {
			h.t.Fatalf("the answer %s of %s: changed %v, %v", status, row.Device, changed, err)
		}
	}
}

func (h *campaignNode) reportsHalt() bool {
	families, _ := h.metrics.Gather()
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "gemello_campaign_status" && m.GetLabel()[1].GetValue() == "halted" && m.GetGauge().GetValue() == 1 {
				return true
			}
		}
	}
	return false
}

func TestTheRunnerCarriesOutCampaigns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := &campaignNode{jobNode: &jobNode{newHarness(t)}}
	h.restart(0)
	defer h.stop()
	for i := range 12 {
		h.create(fmt.Sprintf("d%03d", i))
	}
	ctx, by := t.Context(), device.Audit{Actor: "test"}
	is := func(s campaign.Status) func(*campaign.Campaign, campaign.Counts) bool {
		return func(c *campaign.Campaign, _ campaign.Counts) bool { return c.Status == s }
	}

	// A failure halts the campaign and withdraws the other offer. A higher limit lets it complete.
	c := h.definition("a", "2,100%")
	c.HaltAbove, c.Rate = 0, 100
	// Create leaves the picking of devices to the runner after five seconds, so its clock is stopped.
	now := time.Now()
	creator := fleet.NewCampaigns(fleet.CampaignOptions{
		Registry: h.node.Registry, Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler),
	})
	if v := h.must(creator.Create(ctx, c, by)); v.Campaign.Total() != 12 {
		t.Errorf("the new campaign has %d devices", v.Campaign.Total())
	}
	if _, err := h.node.Campaigns.Create(ctx, c, by); !errors.Is(err, campaign.ErrExists) {
		t.Errorf("creating the campaign again: %v", err)
	}
	h.offered(2)
	h.answer(campaign.RowFailed, h.rowsWith(campaign.RowOffered)[0])
	h.offered(0)
	h.eventually("the halt in the metrics", h.reportsHalt)
	if _, err := h.node.Campaigns.Resume(ctx, "a", nil, by); !errors.Is(err, campaign.ErrState) {
		t.Errorf("resuming with the same limit: %v", err)
	}
	h.must(h.node.Campaigns.Resume(ctx, "a", new(100.0), by))
	h.offered(1)
	h.answer(campaign.RowSucceeded, h.rowsWith(campaign.RowOffered)...)
	h.offered(10)
	if id, err := h.node.Campaigns.Using(ctx, "fw", "a"); id != "a" || err != nil {
		t.Errorf("the image is used by %q: %v", id, err)
	}
	h.answer(campaign.RowSucceeded, h.rowsWith(campaign.RowOffered)...)
	h.reach("the end", is(campaign.Completed))
	rows := h.rowsWith("")
	if len(rows) != 12 || !slices.IsSortedFunc(rows, func(a, b campaign.Row) int { return strings.Compare(a.Device, b.Device) }) {
		t.Errorf("rows: %+v", rows)
	}
	if id, err := h.node.Campaigns.Using(ctx, "fw", "a"); id != "" || err != nil {
		t.Errorf("after the end, the image is used by %q: %v", id, err)
	}

	// A missing file halts the campaign before its first offer.
	var missing atomic.Bool
	missing.Store(true)
	h.node.Campaigns.SetImageCheck(func(context.Context, campaign.Image) bool { return missing.Load() })
	h.must(h.node.Campaigns.Create(ctx, h.definition("b", "2,5,100%"), by))
	if v := h.reach("the halt", is(campaign.Halted)); v.Campaign.Cause != campaign.CauseImage || v.Summary.Total.Waiting != 12 {
		t.Errorf("without the file: %+v", v)
	}
	if _, err := h.node.Campaigns.Resume(ctx, "b", nil, by); !errors.Is(err, campaign.ErrState) {
		t.Errorf("resuming without the file: %v", err)
	}
	missing.Store(false)
	h.must(h.node.Campaigns.Resume(ctx, "b", nil, by))
	h.offered(2)

	// The operator's actions, with a restart between them.
	// Get reads the clock between the campaign and its parts, which is where the pause falls.
	pause := sync.OnceFunc(func() { h.must(h.node.Campaigns.Pause(ctx, "b", by)) })
	reader := fleet.NewCampaigns(fleet.CampaignOptions{
		Registry: h.node.Registry, Now: func() time.Time { pause(); return time.Now() },
	})
	if v := h.must(reader.Get(ctx, "b")); v.Campaign.Status != campaign.Paused {
		t.Errorf("the campaign is %s, but its parts are %s", v.Campaign.Status, v.Parts[0].Status)
	}
	h.restart(time.Millisecond)
	if _, err := h.node.Campaigns.Next(ctx, "b", by); !errors.Is(err, campaign.ErrState) {
		t.Errorf("next while paused: %v", err)
	}
	h.must(h.node.Campaigns.Resume(ctx, "b", nil, by))
	h.must(h.node.Campaigns.Next(ctx, "b", by))
	h.offered(5)
	row := h.rowsWith(campaign.RowOffered)[0]
	h.answer(campaign.RowInstalling, row)
	if total := h.must(h.node.Campaigns.Cancel(ctx, "b", by)).Summary.Total; total.Cancelled != 11 || total.Installing != 1 {
		t.Errorf("after the cancellation: %+v", total)
	}
	if offer, err := h.node.Campaigns.Offer(ctx, row.Device); err != nil || !offer.Open() || !offer.Cancelling {
		t.Errorf("the installing device has the offer %+v: %v", offer, err)
	}
	h.answer(campaign.CancelConfirmed, row)
	h.eventually("the deletion of both campaigns", func() bool {
		_, _ = h.node.Campaigns.Resume(ctx, "a", nil, by) // is refused, but wakes an idle runner
		all, err := h.node.Campaigns.List(ctx)
		return err == nil && len(all) == 0
	})

	// Silent devices time out without any further record.
	c = h.definition("c", "2,100%")
	c.OfferTime = time.Millisecond
	h.must(h.node.Campaigns.Create(ctx, c, by))
	if v := h.reach("the halt", is(campaign.Halted)); v.Campaign.Cause != campaign.CauseHalf || v.Summary.Total.Unreached != 2 {
		t.Errorf("with silent devices: %+v", v)
	}
}

// A backup has offers without their campaign if it captures the campaign's partition just before the
// campaign is created, and another partition a moment later.
func TestOffersWithoutACampaignAreWithdrawn(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := &campaignNode{jobNode: &jobNode{newHarness(t)}}
	h.restart(0)
	defer h.stop()
	h.create("d")
	ctx, reg := t.Context(), h.node.Registry
	lost, home := h.definition("lost", "100%"), reg.PartitionOf("d")
	lost.Revision, lost.Status, lost.Stage, lost.Totals = 2, campaign.Running, 1, make([]int64, reg.Partitions())
	lost.Totals[home] = 1
	order, err := json.Marshal(campaign.Order{Campaign: &lost})
	if err != nil {
		t.Fatal(err)
	}
	for _, action := range []string{campaign.PartPick, campaign.PartOffer} {
		headers := []partition.Header{{Key: campaign.HeaderCampaign, Value: []byte(lost.ID)}, {Key: device.HeaderAction, Value: []byte(action)}}
		if _, err := reg.Call(ctx, campaign.KindPart, reg.KeyIn(campaign.Key(lost.ID), home), order, headers); err != nil {
			t.Fatal(err)
		}
	}

	h.restart(0)
	v := h.reach("the end of the lost campaign", func(c *campaign.Campaign, _ campaign.Counts) bool { return c.Settled })
	if v.Campaign.Status != campaign.Cancelled || !strings.Contains(v.Campaign.Reason, "backup") || v.Summary.Total.Cancelled != 1 {
		t.Errorf("the lost campaign is %+v", v)
	}
	h.must(h.node.Campaigns.Create(ctx, h.definition("later", "100%"), device.Audit{Actor: "test"}))
	h.offered(1)
}
