package crashes_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// A node that says it is ready answers the first call of each sort, whatever it
// was doing when it was killed.
func TestReadyMeansThatCallsAreAnswered(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := cmdtest.StartKilledHub(t)
	const devices = 8 // they lie in both partitions
	refs, keys := make([]device.Ref, devices), make([]credential.Key, devices)
	for i := range refs {
		refs[i] = device.Ref{Device: fmt.Sprintf("d%d", i)}
		keys[i] = h.Make(refs[i])
	}
	for kill := range *cmdtest.ReadyKills {
		stop := load(h, refs, keys)
		<-time.After(time.Duration(100+kill*37%300) * time.Millisecond) // anywhere between two commits
		h.Kill()
		stop()
		h.Start()
		awaitReady(h)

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
				status, answer, _, err := h.Ask(c.method, c.path, c.body)
				if err != nil || status != c.want {
					t.Errorf("kill %d: the first %s %s is answered with %d %.300s %v, want %d", kill, c.method, c.path, status, answer, err, c.want)
				}
			})
		}
		for i := range 2 {
			calls.Go(func() {
				c, err := h.Dial(refs[i], keys[i])
				if err != nil {
					t.Errorf("kill %d: the first connection of %s: %v", kill, refs[i], err)
					return
				}
				defer c.Close()
				c.RID++
				c.Publish("$iothub/twin/GET/?$rid=1", 0, "")
				expect(c, kill, "200")
				c.Publish("$iothub/twin/PATCH/properties/reported/?$rid=2", 0, fmt.Sprintf(`{"kill":%d}`, kill))
				expect(c, kill, "204")
			})
		}
		calls.Wait()
	}
}

// expect is answered for goroutines other than the test's.
func expect(c *cmdtest.HubDevice, kill int, status string) {
	select {
	case a := <-c.Answers:
		if want := "$iothub/twin/res/" + status + "/"; len(a.Topic) < len(want) || a.Topic[:len(want)] != want {
			c.T.Errorf("kill %d: %s is answered with %s %v", kill, c.Ref, a.Topic, a.Body)
		}
	case <-time.After(cmdtest.Within):
		c.T.Errorf("kill %d: %s gets no answer", kill, c.Ref)
	}
}

// load has devices send and tags change until the returned function is called;
// what fails does so because the node is killed.
func load(h *cmdtest.KilledHub, refs []device.Ref, keys []credential.Key) (stop func()) {
	ctx, cancel := context.WithCancel(h.T.Context())
	var group sync.WaitGroup
	for i, ref := range refs {
		c := h.Connect(ref, keys[i])
		group.Go(func() {
			defer c.Close()
			for n := 0; ctx.Err() == nil; n++ {
				_, err := c.MQTT.Publish(ctx, &paho.Publish{QoS: 1, Topic: "devices/" + ref.Device + "/messages/events/", Payload: fmt.Appendf(nil, `{"n":%d}`, n)})
				if err != nil {
					return
				}
				if status, _, _, err := h.Ask("PATCH", "/twins/"+ref.Device, map[string]any{"tags": map[string]int{"n": n}}); err != nil || status != http.StatusOK {
					return
				}
			}
		})
	}
	return func() { cancel(); group.Wait() }
}

// awaitReady returns as soon as the node says that it is ready.
func awaitReady(h *cmdtest.KilledHub) {
	h.T.Helper()
	info, _ := h.At()
	deadline := time.Now().Add(cmdtest.Within)
	for {
		resp, err := h.HTTP.Get(info.Admin + "/readyz")
		if err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return
			}
		}
		if time.Now().After(deadline) {
			h.T.Fatalf("not ready: %v", err)
		}
	}
}
