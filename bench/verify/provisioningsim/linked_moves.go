package provisioningsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/enrollment"
)

// movesAtATime must stay below the number of requests that a node has in flight to one hub.
const movesAtATime = 25

// move is one device on its way from one hub to another.
type move struct {
	id       string
	from, to int // indexes of hubs
	want     deviceState
	result   register.Result
	err      error
	done     bool

	// The stopper's lock guards the following during a round.
	random  *rand.Rand
	reached map[string]bool // the moments that the move has come to
	skip    int             // moments of writes to pass before the first kill
	kills   int             // that remain; negative: no limit
	heldAt  string
	writes  []*hubRequest
}

// reach notes that a move has come to a moment, and reports whether the move is held. A move is held once
// at each moment of each write, and before a seeded half of its reads. The steps on the provisioning
// node's own hub pass no proxy, but each of them lies between two moments that do.
func (m *move) reach(q *hubRequest, moment string) bool {
	if q.writes() && moment == before {
		m.writes = append(m.writes, q)
	}
	side := "new"
	if q.hub == m.from {
		side = "old"
	}
	name := fmt.Sprintf("%s the request to %s on the %s hub", moment, q.step(), side)
	if m.heldAt != "" || m.reached[name] {
		return m.heldAt != ""
	}
	m.reached[name] = true
	switch {
	case m.kills == 0, !q.writes() && (m.kills > 0 || moment == after || m.random.IntN(2) == 0):
		return false
	case m.skip > 0:
		m.skip--
		return false
	}
	m.kills, m.heldAt = m.kills-1, name
	return true
}

func (r *linkedRun) newMove(index int, random *rand.Rand) *move {
	m := &move{id: fleetDeviceID(index), random: rand.New(rand.NewPCG(random.Uint64(), 0)), reached: map[string]bool{}, kills: -1}
	m.from = slices.IndexFunc(r.hubs, func(h *simhub.Hub) bool { return h.Host == r.outcomes[index].Hub })
	m.to = (m.from + 1 + random.IntN(len(r.hubs)-1)) % len(r.hubs)
	if r.o.Rounds > 0 {
		writes := 2*min(m.from, 1) + 3*min(m.to, 1) // that pass a proxy: disable and delete; create, twin and enable
		m.kills, m.skip = r.o.Rounds, random.IntN(max(2*writes-r.o.Rounds, 0)+1)
	}
	return m
}

// moveBatch moves some devices with kills. It then sends their requests again, as a node would that was
// frozen instead of killed: once after the move, and once after the devices have moved back.
func (r *linkedRun) moveBatch(ctx context.Context, indexes []int, random *rand.Rand) error {
	start, kills := time.Now(), r.verdict.Kills
	moves := make([]*move, len(indexes))
	for i, index := range indexes {
		moves[i] = r.newMove(index, random)
	}
	if err := forEach(moves, func(m *move) error { return r.prepare(ctx, m) }); err != nil {
		return err
	}
	for slices.ContainsFunc(moves, func(m *move) bool { return !m.done }) {
		if err := r.moveRound(ctx, moves); err != nil {
			return err
		}
	}
	err := forEach(moves, func(m *move) error {
		if err := r.checkArrival(ctx, m, m.to, "after its move", (*hubRequest).writes); err != nil || m.err != nil {
			return err
		}
		r.setDestination(m.id, m.from)
		m.result, m.err = r.register(ctx, m.id)
		// A creation has no etag. The node that sends a creation late deletes the device again.
		return r.checkArrival(ctx, m, m.from, "after it has moved back", (*hubRequest).changesIdentity)
	})
	if err == nil {
		fmt.Fprintf(r.o.Out, "%d devices have moved, with %d kills (%s)\n", len(moves), r.verdict.Kills-kills, time.Since(start).Round(100*time.Millisecond))
	}
	return err
}

// prepare changes a device's twin, disables a quarter of the devices, and gives the device its destination.
func (r *linkedRun) prepare(ctx context.Context, m *move) error {
	h := r.hubs[m.from]
	patch := map[string]any{
		"tags":       map[string]any{"line": map[string]any{"plant": nil}, "owner": fmt.Sprintf("<%s> & Müller", m.id)},
		"properties": map[string]any{"desired": map[string]any{"interval": m.random.IntN(1000), "limits": []any{m.random.Float64(), "high"}}},
	}
	err := h.Call(ctx, http.MethodPatch, "/twins/"+m.id, nil, patch, nil)
	if err == nil && m.random.IntN(4) == 0 {
		err = h.Call(ctx, http.MethodPut, "/devices/"+m.id, nil, map[string]string{"status": "disabled", "statusReason": "reported stolen"}, nil)
	}
	if err == nil {
		m.want, err = r.readDevice(ctx, m.from, m.id)
	}
	r.setDestination(m.id, m.to)
	return err
}

// moveRound lets each unfinished move run until it is held or done. If any move is held, moveRound kills
// the node, restarts it, and checks the held devices. No node continues a move until its device asks.
func (r *linkedRun) moveRound(ctx context.Context, moves []*move) error {
	var devices sync.WaitGroup
	for _, m := range moves {
		if !m.done {
			polling, cancel := context.WithCancel(ctx)
			r.stops.watch(m, cancel)
			devices.Go(func() {
				defer cancel()
				m.result, m.err = r.register(polling, m.id)
				m.done = !errors.Is(m.err, context.Canceled)
			})
		}
	}
	devices.Wait()
	if err := errors.Join(ctx.Err(), r.hub.Failure()); err != nil {
		return err
	}
	held := r.stops.held(moves)
	if len(held) == 0 {
		r.stops.release()
		return nil
	}
	r.hub.Nodes[0].Kill()
	r.stops.release()
	r.verdict.Kills++
	r.verdict.Steps += len(held)
	if err := r.hub.StartNodes(ctx); err != nil {
		return err
	}
	if err := r.hub.Settle(ctx); err != nil {
		return err
	}
	return forEach(held, func(m *move) error {
		states, err := r.readEverywhere(ctx, m.id)
		if err == nil {
			r.verdict.judgeKill(m, states)
		}
		return err
	})
}

// checkArrival checks a device that has finished a move to a hub, before and after some of the requests of
// its first move are sent again.
func (r *linkedRun) checkArrival(ctx context.Context, m *move, hub int, when string, repeat func(*hubRequest) bool) error {
	if m.err == nil && (m.result.Hub != r.hubs[hub].Host || m.result.Substatus != enrollment.DataMigrated) {
		m.err = fmt.Errorf("it was assigned to %s with the substatus %s instead of moving to %s", m.result.Hub, m.result.Substatus, r.hubs[hub].Host)
	}
	if m.err != nil {
		r.verdict.note(&r.verdict.Unassigned, "%s could not move: %v", m.id, m.err)
		return ctx.Err()
	}
	states, err := r.readEverywhere(ctx, m.id)
	if err != nil || !r.verdict.judgeArrival(m, hub, states, when) {
		return err
	}
	for _, q := range m.writes {
		if repeat(q) {
			if _, err := r.send(ctx, q); err != nil {
				return err
			}
		}
	}
	if states, err = r.readEverywhere(ctx, m.id); err == nil {
		r.verdict.judgeArrival(m, hub, states, when+" and old requests were repeated")
	}
	return err
}
