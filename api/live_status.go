package api

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/pause"
)

// maxGroupPause is the most that the status of a group is delayed beyond statusEvery.
const maxGroupPause = 3 * time.Second

// followStatus puts the answers of several calls into a feed, each as one member, and later
// those that have changed. If a call fails, its error takes the place of the member.
//
// After its first round, every stream asks at the same multiples of statusEvery. So the streams of a
// node share their calls, and none gets an answer that is older than its round.
func (a *Admin) followStatus(ctx context.Context, c *rest.Call, f *liveFeed) error {
	last := map[string][]byte{}
	troubled := false
	members := []string{"status", "health", "statistics", "pipelines"}
	if c.Group != nil {
		members = members[:3]
	}
	for round := time.Now(); ; {
		began := time.Now()
		changed := map[string]json.RawMessage{}
		for _, member := range members {
			answer, err := a.statusMemberSoon(ctx, c, member, round, troubled)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				answer = a.errorJSON(c, err)
			}
			if bytes.Equal(answer, last[member]) {
				continue
			}
			last[member], changed[member] = answer, answer
			if member == "health" {
				var report healthReport
				troubled = json.Unmarshal(answer, &report) == nil && report.Status != Available
			}
		}
		if len(changed) > 0 {
			if err := f.put(ctx, rest.Marshal(changed), ""); err != nil {
				return err
			}
		}
		round = time.Now().Truncate(statusEvery).Add(statusEvery)
		if c.Group != nil { // counting a group can take a scan, which must not keep the partitions busy
			round = round.Add(min(10*time.Since(began), maxGroupPause))
		}
		if !pause.For(ctx, time.Until(round)) {
			return nil
		}
	}
}

// statusMemberSoon is statusMember, except that on a node whose last health report was bad it
// gives up early on the members that ask all partitions. They would hold back that report for
// as long as a partition is out of reach.
func (a *Admin) statusMemberSoon(ctx context.Context, c *rest.Call, member string, round time.Time, troubled bool) ([]byte, error) {
	if troubled && member != "status" && member != "health" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, rest.TroubledTimeout)
		defer cancel()
	}
	if c.Group != nil {
		return a.statusMember(ctx, c, member)
	}
	return a.statusCalls.do(ctx, member, round, func() ([]byte, error) { return a.statusMember(ctx, c, member) })
}

func (a *Admin) statusMember(ctx context.Context, c *rest.Call, member string) ([]byte, error) {
	switch member {
	case "health":
		w := &innerAnswer{}
		err := a.health(ctx, a.inner(ctx, c, w, nil, nil))
		return w.body.Bytes(), err
	case "pipelines":
		answer, err := a.Get(ctx, c, nil, member)
		if err != nil {
			return nil, err
		}
		var list struct{ Pipelines json.RawMessage }
		err = json.Unmarshal(answer, &list)
		return list.Pipelines, err
	}
	return a.Get(ctx, c, nil, member)
}

// statusCalls keeps the newest call for each member of the status. All users without a group of devices
// get the same answers, so they can share a call. The zero value is ready to use.
type statusCalls struct {
	mu     sync.Mutex
	newest map[string]*statusCall
}

type statusCall struct {
	round time.Time
	done  chan struct{} // closed when the following fields are final

	answer []byte
	err    error
	usable bool // false if the caller's context has ended, which may have caused err
}

// do returns the result of ask, or that of another stream's call for the same member and round. ask must
// end when ctx ends. The caller must not change the answer.
func (s *statusCalls) do(ctx context.Context, member string, round time.Time, ask func() ([]byte, error)) ([]byte, error) {
	call, isFirst := s.join(member, round)
	if isFirst {
		defer close(call.done)
		call.answer, call.err = ask()
		call.usable = ctx.Err() == nil
		return call.answer, call.err
	}
	select {
	case <-call.done:
		if call.usable {
			return call.answer, call.err
		}
	case <-ctx.Done():
	}
	return ask()
}

// join returns the call for a member and a round, and reports whether the caller has to make it.
func (s *statusCalls) join(member string, round time.Time) (call *statusCall, isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if call = s.newest[member]; call != nil && call.round.Equal(round) {
		return call, false
	}
	if s.newest == nil {
		s.newest = map[string]*statusCall{}
	}
	call = &statusCall{round: round, done: make(chan struct{})}
	s.newest[member] = call
	return call, true
}
