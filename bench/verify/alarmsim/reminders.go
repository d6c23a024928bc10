package alarmsim

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
)

// The sinks: the rule about silence notifies the first, and escalates to the second.
const team, boss = "team", "boss"

// pager receives the posts of the sinks.
type pager struct {
	url  string
	stop func()

	mu    sync.Mutex
	posts map[string][]event // by sink
}

func startPager(ctx context.Context) (*pager, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &pager{url: "http://" + listener.Addr().String(), posts: map[string][]event{}}
	server := &http.Server{Handler: p, ReadHeaderTimeout: simhub.Timeout}
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(listener) }) // a failure shows as lost reminders
	p.stop = func() {
		server.Close()
		running.Wait()
	}
	return p, nil
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var post struct{ Data event }
	if json.NewDecoder(r.Body).Decode(&post) != nil {
		w.WriteHeader(http.StatusServiceUnavailable) // the sender was killed
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.posts[r.URL.Path[1:]] = append(p.posts[r.URL.Path[1:]], post.Data)
}

func (p *pager) received(sink string) []event {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.posts[sink])
}

// judgeReminders acknowledges one of the final alarms about silence, clears another, and kills the node that
// runs the rules. Both sinks must then get new reminders of exactly the other alarms.
func (r *run) judgeReminders(ctx context.Context) error {
	for i, path := range []string{"/alarms/acknowledge", "/alarms/clear"} {
		if err := r.hub.Call(ctx, http.MethodPost, path, nil, map[string]string{"rule": "silent", "key": deviceName(i)}, nil); err != nil {
			return err
		}
	}
	handled := time.Now()
	engine, err := r.hub.Owner(ctx, 0)
	if err != nil {
		return err
	}
	engine.Kill()
	if err := r.hub.StartNodes(ctx); err != nil {
		return err
	}
	// By then, the alarm that was cleared by hand would have been raised again.
	from := time.Now().Add(2 * silentFor)
	var missing id
	err = r.hub.Retry(ctx, func(context.Context) (bool, error) {
		for _, sink := range []string{team, boss} {
			posts := r.pager.received(sink)
			for i := 2; i < devices; i++ {
				missing = id{"silent", deviceName(i)}
				if !slices.ContainsFunc(posts, func(e event) bool { return e.id == missing && e.Reminder > 0 && e.Time.After(from) }) {
					return true, errNoReminder
				}
			}
		}
		return false, nil
	})
	v := &r.verdict
	if errors.Is(err, errNoReminder) {
		v.Findings.Note(&v.Lost, "%s is not acknowledged, but a sink gets no reminder after the last kill", missing)
	} else if err != nil {
		return err
	}
	if err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) { return true, r.readEvents(ctx) }); err != nil {
		return err
	}
	v.checkOrder(r.written)
	for _, sink := range []string{team, boss} {
		v.checkPosts(sink, r.pager.received(sink), r.written, handled)
	}
	return nil
}

var errNoReminder = errors.New("a reminder is missing")

// checkPosts checks what a sink has got. At the time handled, the first two devices needed no more attention.
func (v *Verdict) checkPosts(sink string, posts, events []event, handled time.Time) {
	type incident struct {
		id
		since int64
	}
	inTopic, heard := map[incident]bool{}, map[incident]bool{}
	for _, e := range events {
		inTopic[incident{e.id, e.Since.UnixNano()}] = true
	}
	for _, e := range posts {
		of := incident{e.id, e.Since.UnixNano()}
		switch {
		case !inTopic[of]:
			v.Findings.Note(&v.Wrong, "the sink %s has got %s of %s, which the topic does not have", sink, e.State, e.id)
		case !heard[of] && (e.State != raised || e.Reminder > 0):
			v.Findings.Note(&v.Lost, "the sink %s has got news of %s at %s, but not its raise", sink, e.id, clock(e.Time))
		case e.Escalated && sink != boss, e.Reminder > 0 && !e.Time.Equal(e.Since.Add(time.Duration(e.Reminder)*remindEvery)):
			v.Findings.Note(&v.Wrong, "the sink %s has got a reminder or escalation of %s at %s that was not due", sink, e.id, clock(e.Time))
		case e.State == raised && e.Time.After(handled) && (e.Key == deviceName(0) || e.Key == deviceName(1)):
			v.Findings.Note(&v.Wrong, "the sink %s is told of %s at %s, after a user has handled the alarm", sink, e.id, clock(e.Time))
		}
		if heard[of] = true; e.Reminder > 0 {
			v.Reminders++
		}
	}
}
