package alarmsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// meanPause is the average time between two messages of a device, and between two acknowledgements.
const meanPause = 100 * time.Millisecond

// sensor is a device whose temperature wanders around the limits of the rules.
type sensor struct {
	number       int
	client       *simhub.Device
	random       *rand.Rand
	acknowledged atomic.Int64 // messages
}

func (s *sensor) send(ctx context.Context) {
	temperature := raiseAbove
	s.client.Send(ctx, simhub.Script{
		Random: s.random,
		Pause: func() time.Duration {
			if s.random.IntN(40) == 0 {
				return silentFor * 3 / 2
			}
			return time.Duration(s.random.Int64N(int64(2 * meanPause)))
		},
		Next: func() (simhub.Message, bool) {
			temperature = min(max(temperature+s.random.IntN(7)-3, clearBelow-3), twinLimit+3)
			body := fmt.Sprintf(`{"site":"site-%d","t":%d}`, s.number%3, temperature)
			if s.random.IntN(10) == 0 {
				body = `{"humidity":50}`
			}
			return simhub.Message{Body: body, Acknowledged: func() { s.acknowledged.Add(1) }}, true
		},
	})
}

// keepAcknowledging acknowledges and clears random alarms at random nodes until ctx ends. Most of those alarms are
// not active, and some nodes are down, so only the confirmed requests count.
func (r *run) keepAcknowledging(ctx context.Context, random *rand.Rand) {
	for number := 0; pause.For(ctx, meanPause); number++ {
		admin, err := r.hub.Nodes[random.IntN(len(r.hub.Nodes))].Dial()
		if err != nil {
			continue
		}
		request := map[string]string{"rule": "by-site", "key": fmt.Sprint("site-", random.IntN(3)), "note": fmt.Sprint("note ", number)}
		path := "/alarms/acknowledge"
		if number%2 == 1 {
			path, request["rule"], request["key"] = "/alarms/clear", "by-hand", deviceName(random.IntN(devices))
		}
		var answer event
		err = admin.Call(ctx, http.MethodPost, path, nil, nil, request, &answer)
		if admin.Close(); err == nil && answer.Note+answer.ClearNote == request["note"] {
			r.notes = append(r.notes, request["note"])
			r.clears += number % 2
		}
	}
}
