package syncwait

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const (
	ms       = time.Millisecond
	testWait = 20 * ms
	fastDisk = 300 * time.Microsecond
	runTime  = 3 * time.Second
)

// client sends messages in simulated time: by its own clock if gap is set, and otherwise
// turnaround after each acknowledgement.
type client struct {
	sender     func() uint32
	gap        func() time.Duration
	turnaround time.Duration
	latencies  []time.Duration
}

type sent struct {
	client *client
	sender uint32
	at     time.Duration
}

// simulate runs clients against a policy and a disk that syncs one group of messages at a time. It
// returns the number of syncs. A wait of 0 runs without a policy.
func simulate(wait, syncTime time.Duration, clients ...*client) (syncs int) {
	const start, never = time.Hour, 2 * time.Hour
	p := &policy{wait: wait}
	var future, queued, syncing []sent // future is sorted, with the next message last
	plan := func(c *client, at time.Duration) {
		i, _ := slices.BinarySearchFunc(future, at, func(s sent, at time.Duration) int { return cmp.Compare(at, s.at) })
		future = slices.Insert(future, i, sent{c, c.sender(), at})
	}
	for i, c := range clients {
		c.latencies = nil
		plan(c, start+time.Duration(i)*10*time.Microsecond)
	}
	synced, due := never, false
	for now := start; now < start+runTime; {
		arrival := never
		if len(future) > 0 {
			arrival = future[len(future)-1].at
		}
		switch now = min(arrival, synced, cmp.Or(p.due, never)); now {
		case synced:
			for _, s := range syncing {
				p.acknowledged(s.sender, now)
				s.client.latencies = append(s.client.latencies, now-s.at)
				if s.client.gap == nil {
					plan(s.client, now+s.client.turnaround)
				}
			}
			synced = never
		case arrival:
			s := future[len(future)-1]
			future, queued = future[:len(future)-1], append(queued, s)
			due = wait == 0 || !p.message(s.sender, 150, now) || due
			if s.client.gap != nil {
				plan(s.client, now+s.client.gap())
			}
		default:
			p.release(now)
			due = len(queued) > 0
		}
		if due && synced == never {
			syncing, queued, synced, due = queued, nil, now+syncTime, false
			syncs++
		}
	}
	return syncs
}

func inTurn(first, devices uint32) func() uint32 {
	var n uint32
	return func() uint32 { n++; return first + n%devices }
}

func even(devices uint32, rate time.Duration) *client {
	return &client{sender: inTurn(0, devices), gap: func() time.Duration { return time.Second / rate }}
}

func poisson(devices uint32, rate float64) *client {
	random := rand.New(rand.NewPCG(1, 2))
	return &client{
		sender: func() uint32 { return random.Uint32N(devices) },
		gap:    func() time.Duration { return time.Duration(random.ExpFloat64() / rate * float64(time.Second)) },
	}
}

// oneAtATime is a client that waits for each acknowledgement.
func oneAtATime(first, devices uint32) *client {
	return &client{sender: inTurn(first, devices), turnaround: 100 * time.Microsecond}
}

func TestASteadyFleetSharesSyncs(t *testing.T) {
	for name, c := range map[string]*client{
		"200/s": even(200, 200), "2,000/s": even(200, 2000), "10,000/s": even(4000, 10000),
		"200/s at random": poisson(200, 200), "2,000/s at random": poisson(200, 2000),
		"20 devices at 100 Hz": even(20, 2000), "10 devices at 20 Hz": even(10, 200),
	} {
		// Messages are not held during the first census.
		first := int(censusWaits * testWait / max(c.gap(), fastDisk))
		syncs := simulate(testWait, fastDisk, c)
		if most := int(runTime/testWait)*3/2 + 2*first; syncs > most {
			t.Errorf("%s: %d syncs, want at most %d", name, syncs, most)
		}
		if worst := slices.Max(c.latencies); worst > testWait+2*fastDisk {
			t.Errorf("%s: a message took %v", name, worst)
		}
	}
}

// Devices whose period equals the wait look like clients that wait for acknowledgements, until an
// early sync shows that they do not.
func TestDevicesInStepWithTheWaitStillShareSyncs(t *testing.T) {
	c := even(40, 2000)
	if syncs := simulate(testWait, fastDisk, c); syncs > len(c.latencies)/5 {
		t.Errorf("%d syncs for %d messages", syncs, len(c.latencies))
	}
}

func TestTheseLoadsAreNeverHeld(t *testing.T) {
	for name, c := range map[string]*client{
		"the only sender, one message at a time": oneAtATime(0, 1),
		"the only sender, by its own clock":      even(1, 200),
		"three senders":                          even(3, 200),
		"a quiet hub":                            even(200, 10),
	} {
		simulate(testWait, fastDisk, c)
		if worst := slices.Max(c.latencies); worst != fastDisk {
			t.Errorf("%s: a message took %v", name, worst)
		}
	}
}

func TestClientsThatWaitForAcknowledgementsKeepTheirSpeed(t *testing.T) {
	fleet := func(n uint32) (clients []*client) {
		for i := range n {
			clients = append(clients, oneAtATime(1000+i, 1))
		}
		return clients
	}
	for name, clients := range map[string][]*client{
		"5 devices":                        fleet(5),
		"20 devices":                       fleet(20),
		"one client for 500 devices":       {oneAtATime(0, 500)},
		"two clients for 500 devices each": {oneAtATime(0, 500), oneAtATime(500, 500)},
		"one device beside a steady fleet": {oneAtATime(1000, 1), even(200, 2000)},
	} {
		simulate(0, fastDisk, clients...)
		before := len(clients[0].latencies)
		simulate(testWait, fastDisk, clients...)
		if after := len(clients[0].latencies); after < before*95/100 {
			t.Errorf("%s: %d messages, but %d without waiting", name, after, before)
		}
	}
}

func TestASlowDiskIsNotSlowedDown(t *testing.T) {
	c := even(200, 2000)
	simulate(0, testWait, c)
	before := slices.Max(c.latencies)
	simulate(testWait, testWait, c)
	if after := slices.Max(c.latencies); after > before+ms {
		t.Errorf("a message took %v, but at most %v without waiting", after, before)
	}
}

func TestAFloodIsNotHeld(t *testing.T) {
	p, now := &policy{wait: testWait, steady: true}, time.Hour
	p.census.end, p.released = now+time.Second, now
	if !p.message(1, 100, now) || p.message(2, enoughBytes, now) {
		t.Error("a small message must be held, and a huge one must end the wait")
	}
	p.release(now)
	held := 0
	for range 2 * enoughMessages {
		if p.message(1, 1, now) {
			held++
		}
	}
	if held != enoughMessages-1 {
		t.Errorf("%d messages were held", held)
	}
}

func TestALongerWaitHoldsMoreMessages(t *testing.T) {
	p, now := &policy{wait: 200 * ms, steady: true}, time.Hour
	p.census.end, p.released = now+time.Second, now
	for i := range 4000 { // 20,000 messages per second
		if !p.message(uint32(i), 300, now) {
			t.Fatalf("message %d was not held", i)
		}
	}
}

func TestACommitWaitsForMessagesOnlyUnderASteadyLoad(t *testing.T) {
	const now = time.Hour
	for _, c := range []struct {
		name      string
		steady    bool
		censusEnd time.Duration
		want      time.Duration
	}{
		{"steady", true, now + ms, 15 * ms},
		{"quiet", false, now + ms, gatherTime},
		{"no longer steady", true, now - time.Second, gatherTime},
	} {
		p := &policy{wait: testWait, steady: c.steady, released: now - 5*ms, census: census{end: c.censusEnd}}
		p.commit(0, now)
		p.commit(0, now+ms/2) // joins the first commit
		if got := p.due - now; got != c.want {
			t.Errorf("%s: the commit waits %v, want %v", c.name, got, c.want)
		}
	}
}

func TestACommitSharesTheSyncOfATrickle(t *testing.T) {
	const patience = 80 * ms
	for _, c := range []struct{ gap, silence, want time.Duration }{
		{60 * ms, 10 * ms, patience},
		{60 * ms, time.Second, gatherTime},
		{500 * ms, 10 * ms, gatherTime},
	} {
		p, now := &policy{wait: testWait}, time.Hour
		for i := range uint32(50) {
			now += c.gap
			p.message(i, 100, now)
		}
		now += c.silence
		if p.commit(patience, now); p.due-now != c.want {
			t.Errorf("%+v: the commit waits %v", c, p.due-now)
		}
		// The commit's patience must not apply to messages if the load becomes steady.
		p.steady, p.census.end = true, now+time.Second
		p.message(100, 100, now)
		if !p.message(101, 100, now+ms) || p.due > now+testWait {
			t.Errorf("%+v: a message waits %v", c, p.due-now)
		}
	}
}
