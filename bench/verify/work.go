package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

const (
	workers   = 12
	workEvery = 400 * time.Millisecond // for each worker, at most
	// A device has some seconds to answer a method, and the hub some to say so.
	methodSeconds = 10
	methodWithin  = (methodSeconds + 5) * time.Second
	// A patch that shows whether a partition answers is given up early and sent anew.
	beatEvery, beatWithin = 100 * time.Millisecond, time.Second
)

// work is one client of devices and services that does one thing after the other until ctx
// ends.
func (r *clusterRun) work(ctx context.Context, rng *rand.Rand) {
	for pause.For(ctx, upTo(rng, workEvery)) {
		u := r.units[rng.IntN(len(r.units))]
		d := r.front.pick()
		if d == nil {
			continue
		}
		switch rng.IntN(7) {
		case 0, 1:
			r.patchDesired(ctx, u, d, callWithin)
		case 2:
			r.patchReported(ctx, u)
		case 3:
			r.readTwin(ctx, u, d)
		case 4:
			r.readOwnTwin(ctx, u)
		case 5:
			r.failures.add("method", r.callMethod(ctx, u, d, rng.IntN(3)))
		case 6:
			r.sendCommand(ctx, u, d)
		}
	}
}

// beat patches a device of a partition all the time, to learn for how long the partition
// doesn't answer.
func (r *clusterRun) beat(ctx context.Context, u *unit) {
	for {
		began, d := time.Now(), r.front.pick()
		again := beatEvery
		if d != nil && r.patchDesired(ctx, u, d, beatWithin) {
			r.silences.answered(u.partition, began, time.Now())
		} else {
			again = reconnect
		}
		if !pause.For(ctx, again*time.Duration(r.o.spread())) {
			return
		}
	}
}

func (r *clusterRun) patchDesired(ctx context.Context, u *unit, d *door, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	n, began := u.desired.next(), time.Now()
	version, err := d.node.patchDesired(ctx, u.id, patchOf(n))
	if err == nil {
		u.desired.saw(sighting{node: d.node.name, began: began, ended: time.Now(), version: version, patch: n})
	}
	r.failures.add("patch", err)
	return err == nil
}

func (r *clusterRun) patchReported(ctx context.Context, u *unit) {
	n, began := u.reported.next(), time.Now()
	version, err := u.line.patchReported(ctx, patchOf(n))
	if err == nil {
		u.reported.saw(sighting{node: u.node(), began: began, ended: time.Now(), version: version, patch: n})
	}
	r.failures.add("device's patch", err)
}

func (r *clusterRun) readTwin(ctx context.Context, u *unit, d *door) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	began := time.Now()
	got, err := d.node.twin(ctx, http.MethodGet, u.id, nil)
	if err == nil {
		u.read(d.node.name, began, got)
	}
	r.failures.add("read", err)
}

func (r *clusterRun) readOwnTwin(ctx context.Context, u *unit) {
	began := time.Now()
	got, err := u.line.readTwin(ctx)
	if err == nil {
		u.read(u.node(), began, got)
	}
	r.failures.add("device's read", err)
}

// read notes what somebody read of the device's twin.
func (u *unit) read(node string, began time.Time, got sections) {
	ended := time.Now()
	u.desired.saw(sighting{node: node, began: began, ended: ended, version: got.Desired.version, doc: got.Desired.doc})
	u.reported.saw(sighting{node: node, began: began, ended: ended, version: got.Reported.version, doc: got.Reported.doc})
}

// callMethod calls a method once: one that gets no answer may have run.
func (r *clusterRun) callMethod(ctx context.Context, u *unit, d *door, connectSeconds int) error {
	ctx, cancel := context.WithTimeout(ctx, methodWithin)
	defer cancel()
	c := r.methods.call(u.id, d.node.name, time.Now())
	var answer struct {
		Status  int
		Payload struct{ Said int64 }
	}
	err := d.node.once(ctx, http.MethodPost, "/twins/"+u.id+"/methods", map[string]any{
		"methodName": "work", "payload": json.RawMessage(fmt.Sprintf(`{"call":%d}`, c.number)),
		"responseTimeoutInSeconds": methodSeconds, "connectTimeoutInSeconds": connectSeconds,
	}, &answer)
	r.methods.ended(c, answer.Payload.Said, err == nil, refused(err))
	return err
}

// refused reports whether an error says that a device was not called.
func refused(err error) bool { return err != nil && strings.Contains(err.Error(), "DeviceNotOnline") }

func (r *clusterRun) sendCommand(ctx context.Context, u *unit, d *door) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	c := r.commands.send(u.id, d.node.name, time.Now())
	err := d.node.once(ctx, http.MethodPost, "/devices/"+u.id+"/commands", map[string]string{"messageId": messageID(c.number), "body": "do"}, nil)
	if err == nil {
		r.commands.accepted(c)
	}
	r.failures.add("command", err)
}
