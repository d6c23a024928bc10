package sinks

import (
	"testing"
	"time"
)

func TestTheAttemptsOfARoutesWebhookOutlastAShortOutage(t *testing.T) {
	const attempts, outage = 12, 150 * time.Second
	p := &partition{w: &Worker{o: WorkerOptions{MaxWait: time.Minute}, limits: Limits{Attempts: attempts}}}
	for range 100 { // the pauses are random
		var total time.Duration
		for p.failures = 1; p.failures < attempts; p.failures++ {
			total += p.backoff()
		}
		if total < outage {
			t.Fatalf("the sink gives up after %v, want at least %v", total, outage)
		}
	}
}
