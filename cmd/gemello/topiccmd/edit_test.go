package topiccmd_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestOnlyOneOfTwoNodesAcceptsAnETag(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	seed, log := cmdtest.StartSharedLog(t)
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	var nodes []*cmdtest.Node
	for range 2 {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Shell{}.StartProgram(t, t.TempDir(), "serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "2", "--cluster.listen", address,
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		nodes = append(nodes, &cmdtest.Node{Data: p.Data, Info: cmdtest.AwaitNode(t, p.Data)})
	}
	n := nodes[0]
	n.AwaitStatus(t, "^available(?s:.*)nodes: 2")
	secret, _ := n.CreateUser(t, "ana", "--role", "admin")
	n.Must(t, "topic", "create", "orders")
	for path, body := range map[string]string{
		"/api/v1/topics/orders": `{"retention":"1%dd"}`,
		"/api/v1/routing":       `{"routes":[{"name":"r%d","endpoints":["topic:routed"]}]}`,
	} {
		loaded := n.Bearer(t, secret, "GET", path, "")
		loaded.Body.Close()
		statuses := make([]int, 4)
		var wg sync.WaitGroup
		for i := range statuses {
			wg.Go(func() {
				r, _ := http.NewRequestWithContext(t.Context(), http.MethodPatch, nodes[i%2].Info.Admin+path, strings.NewReader(fmt.Sprintf(body, i)))
				r.Header = http.Header{"Authorization": {"Bearer " + secret}, "If-Match": {loaded.Header.Get("ETag")}}
				if response, err := cmdtest.HTTPClient().Do(r); err == nil {
					statuses[i] = response.StatusCode
					response.Body.Close()
				}
			})
		}
		wg.Wait()
		slices.Sort(statuses)
		if !slices.Equal(statuses, []int{200, 412, 412, 412}) {
			t.Errorf("%s: %v", path, statuses)
		}
	}

	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "payroll", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	if _, list := n.Get(t, secret, "/api/v1/resources?kind=topic"); strings.Count(list, `"etag"`) != 2 || strings.Contains(list, "payroll") {
		t.Errorf("want only the topics that the hub has created or uses: %s", list)
	}
}
