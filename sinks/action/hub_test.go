package action

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
	"github.com/gemello/gemello/windows"
)

// testHub applies actions with a real devices core that has the devices d0 to d3.
type testHub struct {
	now       func() time.Time
	fromTwins bool
	// around, if set, runs each request and may hide or replace its result.
	around func(ctx context.Context, a *device.Action, apply func() error) error
	// respond, if set, is the device's side of a method.
	respond func(ctx context.Context, ref device.Ref) (device.MethodResult, error)

	mu      sync.Mutex // guards the following
	core    *devices.Core
	effects []string // device and body of each patch, message and method call
}

func newTestHub(t *testing.T, now func() time.Time) *testHub {
	core, err := devices.New(devices.DevicesOptions{State: partitiontest.Memory{}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	h := &testHub{core: core, now: now}
	for i := range 4 {
		c := device.Change{Wanted: device.Identity{DeviceID: fmt.Sprint("d", i), Auth: device.Auth{Primary: []byte("1"), Secondary: []byte("2")}}}
		body, err := c.AppendBinary(nil)
		if err = errors.Join(err, h.append(device.KindIdentity, c.Wanted.DeviceID, body, nil)); err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func (h *testHub) append(kind, id string, body []byte, headers []partition.Header) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	headers = append(headers, partition.Header{Key: device.HeaderKind, Value: []byte(kind)}, partition.Header{Key: device.HeaderRequest, Value: []byte("n/1")})
	if err := h.core.Apply(&partition.Record{Offset: h.core.Position(), Arrival: windows.TickOf(h.now()), Key: []byte(id), Value: body, Headers: headers}); err != nil {
		return err
	}
	err := h.core.Take(&partition.Effects{}).Replies[0].Err
	if err == nil && (kind == device.KindTwin || kind == device.KindCommand) {
		h.effects = append(h.effects, id+" "+string(body))
	}
	return err
}

func (h *testHub) TopicsReady() error { return nil }

func (h *testHub) FedByTwinChanges(string) bool { return h.fromTwins }

func (h *testHub) Act(ctx context.Context, a *device.Action) error {
	body, headers := a.Body, devices.ControlHeaders(a.Ref, a.Audit)
	if a.Kind == device.KindCommand {
		rules := device.CommandRules{}.OrDefaults()
		body, headers = a.Command.Body, devices.CommandHeaders(&a.Command, &rules)
	}
	apply := func() error { return h.append(a.Kind, a.Ref.Device, body, devices.ActionHeaders(headers, a)) }
	if h.around != nil {
		return h.around(ctx, a, apply)
	}
	return apply()
}

func (h *testHub) InvokeMethod(ctx context.Context, ref device.Ref, c device.MethodCall) (device.MethodResult, error) {
	h.mu.Lock()
	h.effects = append(h.effects, ref.String()+" "+string(c.Payload))
	h.mu.Unlock()
	if h.respond != nil {
		return h.respond(ctx, ref)
	}
	return device.MethodResult{Status: 200}, nil
}

// numbers returns the number in each effect on the devices whose IDs start with a prefix.
func (h *testHub) numbers(prefix string) (all []int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.effects {
		var n int
		if _, rest, _ := strings.Cut(e, `"n":`); strings.HasPrefix(e, prefix) {
			_, _ = fmt.Sscanf(rest, "%d", &n)
			all = append(all, n)
		}
	}
	return all
}

// rowFor returns a row with a number that all kinds of action accept.
func rowFor(id string, n int) string {
	return fmt.Sprintf(`{"deviceId":%q,"desired.n":%d,"message.n":%[2]d,"method":"m","payload.n":%[2]d}`, id, n)
}

var allActions = []string{definition.ActionTwin, definition.ActionCommand, definition.ActionMethod}

// The suite expects every row to arrive, so it does not apply to methods, which run at most once.
func TestSuite(t *testing.T) {
	for _, action := range []string{definition.ActionTwin, definition.ActionCommand} {
		t.Run(action, func(t *testing.T) {
			if testing.Short() && action != definition.ActionTwin {
				t.Skip("slow: runs in make test-all")
			}
			t.Parallel()
			sinktest.Run(t, sinktest.Kind{ExactlyOnce: true, New: func(t *testing.T, env sinktest.Env) sinktest.Destination {
				h := newTestHub(t, time.Now)
				return sinktest.Destination{
					Sink: func() sinks.Sink {
						s, err := New(definition.Sink{Name: "test", Topic: env.Topic, Action: action}, Options{Hub: h})
						if err != nil {
							t.Fatal(err)
						}
						return s
					},
					Row:       func(n int) []byte { return []byte(rowFor(fmt.Sprint("d", n%sinktest.Partitions), n)) },
					BadRow:    []byte(rowFor("unknown", 0)),
					Delivered: func() []int { return h.numbers("") },
				}
			}})
		})
	}
}
