package deviceactor

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
)

// methodMetrics are those of direct methods.
type methodMetrics struct {
	calls    *prometheus.CounterVec
	dropped  *prometheus.CounterVec
	inFlight prometheus.Gauge
	seconds  prometheus.Histogram
}

func newMethodMetrics(r prometheus.Registerer) *methodMetrics {
	m := &methodMetrics{
		calls:    prometheus.NewCounterVec(prometheus.CounterOpts{Name: "method_calls_total", Help: "Finished direct method calls, by result: answered, not_online, connection_closed, no_answer, bad_answer, not_found, busy, invalid, canceled or unavailable."}, []string{"result"}),
		dropped:  prometheus.NewCounterVec(prometheus.CounterOpts{Name: "method_answers_dropped_total", Help: "Direct method responses that were dropped, by reason. The reason is late if no caller was waiting for the response."}, []string{"reason"}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{Name: "method_calls_in_flight", Help: "Direct method calls that are waiting for the device to connect or to respond."}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "method_seconds", Help: "Duration of direct method calls that got a response, including the wait for the device to connect.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 18)}),
	}
	if r != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", r).MustRegister(m.calls, m.dropped, m.inFlight, m.seconds)
	}
	return m
}

// methodResult is the label of a call's end.
func methodResult(err error) string {
	for _, r := range [...]struct {
		err  error
		name string
	}{
		{device.ErrNotOnline, "not_online"}, {device.ErrConnection, "connection_closed"}, {device.ErrNoAnswer, "no_answer"},
		{device.ErrBadAnswer, "bad_answer"}, {device.ErrNotFound, "not_found"}, {device.ErrModuleNotFound, "not_found"}, {device.ErrBusy, "busy"},
		{device.ErrArgument, "invalid"}, {device.ErrFormat, "invalid"}, {device.ErrTooLarge, "invalid"},
		{context.Canceled, "canceled"}, {context.DeadlineExceeded, "canceled"},
	} {
		if errors.Is(err, r.err) {
			return r.name
		}
	}
	if err != nil {
		return "unavailable"
	}
	return "answered"
}
