package fleet

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device/campaign"
)

// campaignMetrics has gauges only for the campaigns that this process is running, so the number of
// series is bounded, and each campaign is reported by one node.
type campaignMetrics struct {
	status, stage, devices *prometheus.GaugeVec
	offers                 prometheus.Counter
	halts                  *prometheus.CounterVec
}

func newCampaignMetrics(r prometheus.Registerer) *campaignMetrics {
	m := &campaignMetrics{
		status: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "campaign_status",
			Help: "1 for the current status of a campaign that this node runs, and 0 for the others: running, paused, halted or cancelled. A campaign is reported until it has ended and no device is installing."}, []string{"campaign", "status"}),
		stage: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "campaign_stage",
			Help: "The current stage of a campaign that this node runs, counted from 1. It is 0 while the devices are being picked."}, []string{"campaign"}),
		devices: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "campaign_devices",
			Help: "Devices of a campaign that this node runs, by status: waiting, offered, installing, succeeded, failed, unreached, skipped or cancelled."}, []string{"campaign", "status"}),
		offers: prometheus.NewCounter(prometheus.CounterOpts{Name: "campaign_offers_total",
			Help: "Offers that this node has made for its campaigns, including those for devices that were then skipped."}),
		halts: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "campaign_halts_total",
			Help: "Times that this node halted a campaign, by cause: failures (too many devices failed), half (half of a stage cannot succeed) or image (the file is missing)."}, []string{"cause"}),
	}
	for _, cause := range []campaign.Cause{campaign.CauseFailures, campaign.CauseHalf, campaign.CauseImage} {
		m.halts.WithLabelValues(string(cause))
	}
	if r != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(m.status, m.stage, m.devices, m.offers, m.halts)
	}
	return m
}

func (m *campaignMetrics) observe(v *CampaignView) {
	c := &v.Campaign
	for _, s := range []campaign.Status{campaign.Running, campaign.Paused, campaign.Halted, campaign.Cancelled} {
		current := 0.0
		if s == c.Status {
			current = 1
		}
		m.status.WithLabelValues(c.ID, string(s)).Set(current)
	}
	m.stage.WithLabelValues(c.ID).Set(float64(c.Stage))
	for _, s := range campaign.RowStatuses() {
		m.devices.WithLabelValues(c.ID, string(s)).Set(float64(v.Summary.Total.Of(s)))
	}
}

func (m *campaignMetrics) forget(id string) {
	for _, gauges := range []*prometheus.GaugeVec{m.status, m.stage, m.devices} {
		gauges.DeletePartialMatch(prometheus.Labels{"campaign": id})
	}
}
