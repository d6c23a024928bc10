package topiccmd_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/delivery/sinkapi"
)

func TestAnAlarmSinkCatchesUpAndHearsTheEnd(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	var mu sync.Mutex
	var heard []string
	var status atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var post struct{ Data alarm.Event }
		code := int(status.Load())
		if w.WriteHeader(code); code == http.StatusOK && json.NewDecoder(r.Body).Decode(&post) == nil {
			mu.Lock()
			defer mu.Unlock()
			heard = append(heard, post.Data.Key+" "+string(post.Data.State))
		}
	}))
	defer receiver.Close()
	hears := func(want ...string) {
		t.Helper()
		cmdtest.Poll(t, strings.Join(want, ", "), func() bool {
			mu.Lock()
			defer mu.Unlock()
			return slices.Equal(slices.Compact(slices.Clone(heard)), want)
		})
	}
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks")
	for _, line := range []string{
		"sink apply pager --alarms --separate --webhook " + receiver.URL, "device create broken", "device create retired --disabled",
		"alarm apply quiet --silent 1s --notify pager --mute 1h",
	} {
		n.Expect(t, cli.ExitDone, "", line)
	}
	cmdtest.Poll(t, "the alarm", func() bool { return strings.Contains(n.Must(t, "alarm", "list"), "broken") })

	status.Store(http.StatusBadGateway)
	n.Must(t, "alarm", "unmute", "quiet")
	cmdtest.Poll(t, "the rule's problem", func() bool { return strings.Contains(n.Must(t, "alarm", "show", "quiet"), "not delivered") })
	status.Store(http.StatusBadRequest)
	n.AwaitSink(t, "pager", "a dead letter", func(s sinkapi.Status) bool { return s.DeadLetters > 0 })
	status.Store(http.StatusOK)
	n.Must(t, "sink", "retry", "pager")
	hears("broken raised")

	n.Expect(t, cli.ExitDone, "", "alarm apply quiet --silent 1s --mute 1h")
	n.Expect(t, cli.ExitDone, `{"id":"broken","importMode":"update","status":"disabled"}`, "device import -")
	hears("broken raised", "broken cleared")
	if events := n.Must(t, "alarm", "events", "--json"); strings.Count(events, `"state"`) != 2 {
		t.Errorf("got the events %s", events)
	}
}
