package node

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestSimultaneousRequestsCannotExceedTheJobsOfAGroup(t *testing.T) {
	r := newSiteRig(t)
	const waiting = `{"type":"scheduleDeviceMethod","cloudToDeviceMethod":{"methodName":"reboot"},"queryCondition":"*"}` // the devices are offline
	var created atomic.Int32
	var requests sync.WaitGroup
	for i := range 40 {
		requests.Go(func() {
			if _, ok := r.answers(200, fmt.Sprintf("PUT /jobs/j%d %s", i, waiting)); ok {
				created.Add(1)
			}
		})
	}
	if requests.Wait(); created.Load() != 20 {
		t.Errorf("the group has created %d jobs, want 20", created.Load())
	}
}

func TestFinishedJobsCountTowardTheShareOfAGroup(t *testing.T) {
	r := newSiteRig(t)
	large := `{"type":"scheduleDeviceMethod","cloudToDeviceMethod":{"methodName":"reboot","payload":"` + strings.Repeat("x", 125_000) + `"},"queryCondition":"deviceId = 'none'"}`
	for i := range 16 {
		r.want(200, fmt.Sprintf("PUT /jobs/j%d %s", i, large))
	}
	r.await("GET /jobs/j0", `"completed"`)
	r.want(403, "PUT /jobs/more "+large, "2 MiB", "30d")
	r.Must("PUT", "/jobs/more", large)
}
