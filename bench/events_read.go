package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/eventlog"
)

// eventSource reads the events of a node, by either of its doors.
type eventSource struct {
	node        *Node
	log         *eventlog.Log
	hub, topic  string
	ends        []int64 // offsets behind the last events, by partition
	counts      []int64 // of events, as readKafka has found them
	user, token string
}

func newEventSource(ctx context.Context, n *Node) (*eventSource, error) {
	var status struct{ Hub string }
	if err := n.Admin.Call(ctx, "GET", "/status", nil, nil, nil, &status); err != nil {
		return nil, err
	}
	var service struct{ ConnectionString string }
	if err := n.Admin.Call(ctx, "GET", "/connection-string", url.Values{"policy": {"service"}}, nil, nil, &service); err != nil {
		return nil, err
	}
	policy, err := credential.ParseConnectionString(service.ConnectionString)
	if err != nil {
		return nil, err
	}
	s := &eventSource{node: n, hub: status.Hub, topic: eventlog.HubTopic(status.Hub, eventlog.TopicEvents)}
	s.user, s.token = "service@sas.root."+n.hostname, credential.Sign(n.hostname, time.Now().Add(24*time.Hour), policy.Key, "service")
	if s.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: n.Info.Kafka}); err != nil {
		return nil, err
	}
	ranges, err := s.log.Offsets(ctx, s.topic)
	s.ends = make([]int64, len(ranges))
	for p, r := range ranges {
		s.ends[p] = r.Stable
	}
	return s, err
}

func (s *eventSource) close() { s.log.Close() }

// readKafka reads all events by one client.
func (s *eventSource) readKafka(ctx context.Context) (count int64, err error) {
	r, err := s.log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		return 0, err
	}
	defer r.Close()
	left, counts := 0, make([]int64, len(s.ends))
	for p, end := range s.ends {
		if end > 0 {
			r.Assign(s.topic, int32(p), 0)
			left++
		}
	}
	for left > 0 {
		batches, err := r.Poll(ctx)
		if err != nil {
			return count, err
		}
		for i := range batches {
			b := &batches[i]
			if b.Err != nil {
				return count, b.Err
			}
			count += int64(len(b.Records))
			counts[b.Partition] += int64(len(b.Records))
			if end := s.ends[b.Partition]; b.First < end && b.Next >= end {
				left--
			}
		}
	}
	s.counts = counts
	return count, nil
}

// readAMQP reads as many events as there are, by a connection for each partition.
func (s *eventSource) readAMQP(ctx context.Context) (count int64, err error) {
	g, ctx := errgroup.WithContext(ctx)
	for p, n := range s.counts {
		if n == 0 {
			continue
		}
		count += n
		g.Go(func() error {
			r, err := s.reader(ctx, "-1", p)
			if err != nil {
				return err
			}
			defer r.Close()
			for range n {
				if err := r.next(); err != nil {
					return fmt.Errorf("partition %d: %w", p, err)
				}
			}
			return nil
		})
	}
	return count, g.Wait()
}

// follow has readers of all partitions wait for what comes; got is how many events they have had
// together.
func (s *eventSource) follow(ctx context.Context, readers int) (got func() int64, end func() error, err error) {
	var count atomic.Int64
	ctx, cancel := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	end = func() error {
		cancel()
		if err := g.Wait(); !errors.Is(err, context.Canceled) {
			return err
		}
		return nil
	}
	all := make([]int, len(s.ends))
	for p := range all {
		all[p] = p
	}
	for range readers {
		r, err := s.reader(ctx, "@latest", all...)
		if err != nil {
			return nil, nil, errors.Join(err, end())
		}
		context.AfterFunc(ctx, func() { r.Close() })
		g.Go(func() error {
			for {
				if err := r.next(); err != nil {
					return cmp.Or(ctx.Err(), err)
				}
				count.Add(1)
			}
		})
	}
	return count.Load, end, nil
}
