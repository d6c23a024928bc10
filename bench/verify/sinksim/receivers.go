package sinksim

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/textproto"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/rawmqtt"
)

const subscriber = "app"

// receivers are a webhook, a mail server and an MQTT subscriber. They drop repeats by their IDs, as the
// manual advises.
type receivers struct {
	url, smtp string
	user      struct{ Secret string }
	stop      func() // waits until the hub has closed its connections

	mu     sync.Mutex
	bySink map[string]map[string]string // the message of each ID
	reused []string                     // findings
	mail   string
}

func startReceivers(ctx context.Context) (*receivers, error) {
	posts, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	mails, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		posts.Close()
		return nil, err
	}
	r := &receivers{url: "http://" + posts.Addr().String(), smtp: "smtp://" + mails.Addr().String(), bySink: map[string]map[string]string{}}
	server := &http.Server{Handler: http.HandlerFunc(r.servePost), ReadHeaderTimeout: simhub.Timeout}
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(posts) }) // a failure shows as lost posts
	running.Go(func() {
		for conn, err := mails.Accept(); err == nil; conn, err = mails.Accept() {
			running.Go(func() { r.serveMail(textproto.NewConn(conn)) })
		}
	})
	r.stop = func() {
		server.Close()
		mails.Close()
		running.Wait()
	}
	return r, nil
}

func (r *receivers) servePost(_ http.ResponseWriter, request *http.Request) {
	var post struct {
		Sink string
		Data struct{ ID, Key json.Number }
	}
	if json.NewDecoder(request.Body).Decode(&post) == nil {
		r.note(post.Sink, request.Header.Get("webhook-id"), string(cmp.Or(post.Data.Key, post.Data.ID)))
	}
}

func (r *receivers) serveMail(c *textproto.Conn) {
	defer c.Close()
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		command, err := c.ReadLine()
		switch reply = "250 ok"; {
		case err != nil:
			return
		case command == "QUIT":
			reply = "221 bye"
		case command == "DATA" && c.PrintfLine("354 go on") == nil:
			text, _ := c.ReadDotBytes() // the next read fails too
			r.mu.Lock()
			r.mail += string(text)
			r.mu.Unlock()
		}
	}
}

// drainSession connects with a persistent session, and takes the messages that the broker has queued.
func (r *receivers) drainSession(ctx context.Context, hub *simhub.Hub) error {
	address, err := hub.Address("mqtt", rand.IntN)
	if err != nil {
		return err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	hello := rawmqtt.Connect{ClientID: subscriber, User: subscriber, Password: r.user.Secret, Persist: true}
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	_, err = conn.Write(append(hello.Encode(), rawmqtt.Subscribe(hello.Level, 1, 1, "rows/#")...))
	subscribed := false
	for err == nil {
		var p rawmqtt.Packet
		if p, err = rawmqtt.Read(conn); err == nil && p.Type() == rawmqtt.TypeSuback {
			subscribed = true
			conn.SetDeadline(time.Now().Add(300 * time.Millisecond))
		} else if m, other := p.Publish(hello.Level); err == nil && other == nil {
			r.note("mqtt", m.Topic, path.Base(m.Topic))
			_, err = conn.Write(rawmqtt.Puback(m.ID))
		}
	}
	if !subscribed {
		return fmt.Errorf("cannot subscribe at the MQTT broker: %w", err)
	}
	return nil
}

func (r *receivers) note(sink, id, message string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bySink[sink] == nil {
		r.bySink[sink] = map[string]string{}
	}
	if first, known := r.bySink[sink][id]; !known {
		r.bySink[sink][id] = message
	} else if first != message {
		r.reused = append(r.reused, fmt.Sprintf("message %s with the webhook-id of message %s", message, first))
	}
}

func (r *receivers) received(sink string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.bySink[sink]))
}

// checkPosts records the IDs that were used again, and the rules that no e-mail names.
func (r *receivers) checkPosts(v *Verdict, rules []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v.compare("webhooks", nil, r.reused)
	v.compare("e-mails", rules, slices.DeleteFunc(slices.Clone(rules), func(rule string) bool { return !strings.Contains(r.mail, rule) }))
}
