package mqttsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strconv"
)

const (
	user = "app" // an operator, who may use all topics
	// Devices publish below tele/ID, which is theirs by default, and the user publishes below site/.
	deviceTopics = "tele/"
	userTopics   = "site/"
	allTopics    = "+/+/+"

	listener = "listener" // the device that subscribes
)

func (r *run) setUp(ctx context.Context, nodes int) error {
	flags := []string{
		"--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"), "--log.partitions", "4", "--commit.interval", "100ms",
		"--mqtt.broker", "--mqtt.passwords_without_tls",
	}
	if nodes > 1 {
		flags = append(flags, "--cluster.failure_timeout", "2s")
	}
	if err := r.hub.Launch(ctx, nodes, flags...); err != nil {
		return err
	}
	var created struct{ Secret string }
	if err := r.hub.Call(ctx, http.MethodPost, "/users", nil, map[string]string{"name": user, "role": "operator"}, &created); err != nil {
		return err
	}
	r.secret = created.Secret
	if err := r.addPublishers(ctx); err != nil {
		return err
	}
	return r.addSubscribers(ctx)
}

func (r *run) userLogin(clientID string, v5 bool) login {
	return login{clientID: clientID, user: user, password: r.secret, v5: v5}
}

// newDevice creates a device, and returns how it signs in.
func (r *run) newDevice(ctx context.Context, id string, v5 bool) (login, error) {
	d, err := r.hub.CreateDevice(ctx, id)
	if err != nil {
		return login{}, err
	}
	return login{clientID: id, user: id, password: d.Password(), v5: v5}, nil
}

func (r *run) newClient(l login) client {
	return client{run: r, login: l, random: rand.New(rand.NewPCG(r.o.Seed, uint64(len(r.publishers)+len(r.subscribers))))}
}

func (r *run) addPublishers(ctx context.Context) error {
	add := func(prefix string, l login) {
		r.publishers = append(r.publishers, &publisher{client: r.newClient(l), stream: r.ledger.addStream(prefix + l.clientID)})
	}
	for i := range 3 {
		device, err := r.newDevice(ctx, "sensor-"+strconv.Itoa(i), i%2 == 0)
		if err != nil {
			return err
		}
		add(deviceTopics, device)
		add(userTopics, r.userLogin("flow-"+strconv.Itoa(i), i%2 == 1))
	}
	return nil
}

func (r *run) addSubscribers(ctx context.Context) error {
	device, err := r.newDevice(ctx, listener, false)
	if err == nil {
		err = r.allowListener(ctx)
	}
	if err != nil {
		return err
	}
	add := func(l login, filter string, in *inbox) *subscriber {
		l.persistent = true
		s := &subscriber{client: r.newClient(l), filter: filter, inbox: in}
		r.subscribers = append(r.subscribers, s)
		return s
	}
	alone := func(l login, filter, prefix string) *subscriber {
		return add(l, filter, r.ledger.addInbox("subscriber "+l.clientID, prefix, true))
	}
	alone(r.userLogin("all-v3", false), "#", "")
	alone(r.userLogin("all-v5", true), allTopics, "")
	alone(r.userLogin("sleeper", true), deviceTopics+"+/#", deviceTopics).sleeps = true
	alone(device, userTopics+"#", userTopics)
	group := r.ledger.addInbox("the share group", "", false)
	for i := range 3 {
		add(r.userLogin("member-"+strconv.Itoa(i), i > 0), "$share/workers/"+allTopics, group)
	}
	for _, s := range r.subscribers {
		if err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) { return true, s.subscribe(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// allowListener lets a device read the user's topics, and waits until every node knows the rule.
func (r *run) allowListener(ctx context.Context) error {
	rule := map[string]any{"device": listener, "subscribe": []string{userTopics + "#"}}
	err := r.hub.Call(ctx, http.MethodPost, "/mqtt/rules", nil, rule, nil)
	for _, n := range r.hub.Nodes {
		if err != nil {
			break
		}
		err = r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
			var rights struct{ Subscribe struct{ Allowed bool } }
			err := n.Admin.Call(ctx, http.MethodGet, "/mqtt/rights", url.Values{"device": {listener}, "topic": {userTopics + "any"}}, nil, nil, &rights)
			if err == nil && !rights.Subscribe.Allowed {
				err = fmt.Errorf("node %s does not apply the rule of device %s", n.Name, listener)
			}
			return true, err
		})
	}
	return err
}
