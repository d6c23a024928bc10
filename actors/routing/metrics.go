package routing

import "github.com/prometheus/client_golang/prometheus"

// webhookMetrics count what is posted; webhooks are few by their limit.
type webhookMetrics struct {
	posted   *prometheus.CounterVec
	failures *prometheus.CounterVec
}

func newWebhookMetrics() *webhookMetrics {
	return &webhookMetrics{
		posted:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: "webhook_messages_total", Help: "Messages sent to a webhook, by result: ok if the webhook accepted the message, or dead_letter."}, []string{"webhook", "result"}),
		failures: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "webhook_post_failures_total", Help: "Failed attempts to post to a webhook."}, []string{"webhook"}),
	}
}

func (m *webhookMetrics) register(r prometheus.Registerer) { r.MustRegister(m.posted, m.failures) }
