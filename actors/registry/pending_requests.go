package registry

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// pendingRequests are the requests whose control record was appended and that wait for the
// reply of the core. Their number is bounded by maxPendingRequests, and their time by
// RequestTimeout or by the caller's own deadline.
type pendingRequests struct {
	prefix string // node name and start: a reply to an earlier process matches no request

	mu          sync.Mutex // guards the following; callbacks run outside
	next        uint64
	requests    map[uint64]pendingRequest
	expireBelow uint64 // requests up to this number expire at the next call of expire
}

type pendingRequest struct {
	done    func(partition.Reply)
	bounded bool // the caller has a deadline of its own

	// Where the record is, once the log has it; known tells whether.
	partition int32
	offset    int64
	known     bool
}

const maxPendingRequests = 100_000

func newPendingRequests(prefix string) *pendingRequests {
	return &pendingRequests{prefix: prefix + "/", requests: map[uint64]pendingRequest{}}
}

// add registers done and returns the request's name, or device.ErrBusy. done runs at
// most once, as a rule from the core's goroutine.
func (p *pendingRequests) add(done func(partition.Reply), bounded bool) (request string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.requests) >= maxPendingRequests {
		return "", device.ErrBusy
	}
	p.next++
	p.requests[p.next] = pendingRequest{done: done, bounded: bounded}
	return p.prefix + strconv.FormatUint(p.next, 10), nil
}

// number returns the number of a request, false when it is not of this process.
func (p *pendingRequests) number(request string) (uint64, bool) {
	seq, ok := strings.CutPrefix(request, p.prefix)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(seq, 10, 64)
	return n, err == nil
}

// take removes a request and returns its callback, or nil when it is not of
// this process or was answered already.
func (p *pendingRequests) take(request string) func(partition.Reply) {
	n, ok := p.number(request)
	if !ok {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	done := p.requests[n].done
	delete(p.requests, n)
	return done
}

// appended notes where the record of a request is.
func (p *pendingRequests) appended(request string, partition int32, offset int64) {
	n, ok := p.number(request)
	if !ok {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if o, ok := p.requests[n]; ok {
		o.partition, o.offset, o.known = partition, offset, true
		p.requests[n] = o
	}
}

// below returns the requests whose records lie below an offset of a partition.
func (p *pendingRequests) below(partition int32, offset int64) []uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	var list []uint64
	for n, o := range p.requests {
		if o.known && o.partition == partition && o.offset < offset {
			list = append(list, n)
		}
	}
	return list
}

// fail ends requests that have no reply yet.
func (p *pendingRequests) fail(requests []uint64, err error) {
	for _, n := range requests {
		p.mu.Lock()
		done := p.requests[n].done
		delete(p.requests, n)
		p.mu.Unlock()
		if done != nil {
			done(partition.Reply{Err: err})
		}
	}
}

// answer passes replies to the callbacks of their requests.
func (p *pendingRequests) answer(replies []partition.Reply) {
	for i := range replies {
		if done := p.take(replies[i].Request); done != nil {
			done(replies[i])
		}
	}
}

// runExpiry calls expire until ctx ends, so often that no request without a deadline waits
// longer than RequestTimeout. One ticker serves all requests, which are tens of thousands a
// second.
func (p *pendingRequests) runExpiry(ctx context.Context) error {
	for pause.Tick(ctx, RequestTimeout/2) {
		p.expire()
	}
	return nil
}

// expire fails the requests without a deadline that were pending at its last call already.
func (p *pendingRequests) expire() {
	var late []uint64
	p.mu.Lock()
	for n, o := range p.requests {
		if n <= p.expireBelow && !o.bounded {
			late = append(late, n)
		}
	}
	p.expireBelow = p.next
	p.mu.Unlock()
	p.fail(late, fmt.Errorf("the hub did not respond in time, because its processing of this device's requests is slow or has stopped; the request may still take effect, so check before you try again%.0w", device.ErrUnavailable))
}
