package main

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

var readyKills = flag.Int("ready-kills", 3, "how often the node is killed before its first calls are looked at")

// A node that says it is ready answers the first call of each sort, whatever it
// was doing when it was killed.
func TestReadyMeansThatCallsAreAnswered(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := startKilledHub(t)
	const devices = 8 // they lie in both partitions
	refs, keys := make([]device.Ref, devices), make([]credential.Key, devices)
	for i := range refs {
		refs[i] = device.Ref{Device: fmt.Sprintf("d%d", i)}
		keys[i] = h.make(refs[i])
	}
	for kill := range *readyKills {
		stop := h.load(refs, keys)
		<-time.After(time.Duration(100+kill*37%300) * time.Millisecond) // anywhere between two commits
		h.kill()
		stop()
		h.start()
		h.awaitReady()

		var calls sync.WaitGroup
		for _, c := range []struct {
			method, path string
			body         any
			want         int
		}{
			{"GET", "/devices/d0", nil, 200},
			{"GET", "/devices?limit=10", nil, 200},
			{"GET", "/twins/d1", nil, 200},
			{"PATCH", "/twins/d2", map[string]any{"tags": map[string]int{"kill": kill}}, 200},
			{"PUT", fmt.Sprintf("/devices/new%d", kill), map[string]any{"status": "enabled"}, 201},
			{"POST", "/query", map[string]string{"query": "SELECT COUNT() AS n FROM devices"}, 200},
			{"POST", "/twins/d3/methods", map[string]any{"methodName": "m", "responseTimeoutInSeconds": 5}, 404}, // not online
			{"PUT", fmt.Sprintf("/jobs/j%d", kill), map[string]any{"type": "scheduleUpdateTwin", "queryCondition": "deviceId = 'd4'", "updateTwin": map[string]any{"etag": "*", "tags": map[string]int{"job": kill}}, "maxExecutionTimeInSeconds": 60}, 200},
			{"GET", "/jobs", nil, 200},
			{"GET", "/configurations", nil, 200},
			{"GET", "/policies", nil, 200},
			{"GET", "/routing", nil, 200},
		} {
			calls.Go(func() {
				status, answer, _, err := h.ask(c.method, c.path, c.body)
				if err != nil || status != c.want {
					t.Errorf("kill %d: the first %s %s is answered with %d %.300s %v, want %d", kill, c.method, c.path, status, answer, err, c.want)
				}
			})
		}
		for i := range 2 {
			calls.Go(func() {
				c, err := h.dial(refs[i], keys[i])
				if err != nil {
					t.Errorf("kill %d: the first connection of %s: %v", kill, refs[i], err)
					return
				}
				defer c.close()
				c.rid++
				c.publish("$iothub/twin/GET/?$rid=1", 0, "")
				c.expect(kill, "200")
				c.publish("$iothub/twin/PATCH/properties/reported/?$rid=2", 0, fmt.Sprintf(`{"kill":%d}`, kill))
				c.expect(kill, "204")
			})
		}
		calls.Wait()
	}
}

// expect is answered for goroutines other than the test's.
func (c *hubDevice) expect(kill int, status string) {
	select {
	case a := <-c.answers:
		if want := "$iothub/twin/res/" + status + "/"; len(a.topic) < len(want) || a.topic[:len(want)] != want {
			c.t.Errorf("kill %d: %s is answered with %s %v", kill, c.ref, a.topic, a.body)
		}
	case <-time.After(testWithin):
		c.t.Errorf("kill %d: %s gets no answer", kill, c.ref)
	}
}

// load has devices send and tags change until the returned function is called;
// what fails does so because the node is killed.
func (h *killedHub) load(refs []device.Ref, keys []credential.Key) (stop func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	var group sync.WaitGroup
	for i, ref := range refs {
		c := h.connect(ref, keys[i])
		group.Go(func() {
			defer c.close()
			for n := 0; ctx.Err() == nil; n++ {
				_, err := c.mqtt.Publish(ctx, &paho.Publish{QoS: 1, Topic: "devices/" + ref.Device + "/messages/events/", Payload: fmt.Appendf(nil, `{"n":%d}`, n)})
				if err != nil {
					return
				}
				if status, _, _, err := h.ask("PATCH", "/twins/"+ref.Device, map[string]any{"tags": map[string]int{"n": n}}); err != nil || status != http.StatusOK {
					return
				}
			}
		})
	}
	return func() { cancel(); group.Wait() }
}

// awaitReady returns as soon as the node says that it is ready.
func (h *killedHub) awaitReady() {
	h.t.Helper()
	info, _ := h.at()
	deadline := time.Now().Add(testWithin)
	for {
		resp, err := h.http.Get(info.Admin + "/readyz")
		if err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return
			}
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("not ready: %v", err)
		}
	}
}
