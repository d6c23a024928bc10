package logins

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// An address may try guessBurst wrong passwords at once, and then one for each guessInterval.
	guessBurst, guessInterval = 20, 3 * time.Second
	// remembered bounds each table of a checker.
	remembered = 20_000
)

var errGuessing = fmt.Errorf("the password was not checked, because the address has sent %w%.0w", bus.ErrGuessing, device.ErrBusy)

var errWrongPassword = fmt.Errorf("%w: the password is not that of the shared login; correct the client, or change the password with gemello mqtt logins set", ingest.ErrUnauthorized)

// checker compares passwords with slow hashes. It has three aims:
//
//   - A fleet that reconnects must not wait for a thousand hashes. So the checker remembers a keyed digest of
//     each login's right password, and only the first client needs the slow hash.
//   - Guessing must be slow. Delaying the refusals is not enough, because a guesser need not wait for them. So
//     an address that has used up its guesses gets no password checked, not even the right one.
//   - Clients behind one address must not lock each other out. So a wrong password counts only the first
//     time, which is all that a misconfigured client costs. And the clients that have signed in from an
//     address before have their own guesses, which a stranger there does not use up.
type checker struct {
	key     []byte
	elapsed func() time.Duration
	sleep   func(context.Context, time.Duration)
	turn    chan struct{} // holds a token while a slow hash is computed

	mu      sync.Mutex // guards the following
	guesses *throttle.Table
	right   map[string]digest // by credential
	wrong   map[digest]bool
	known   map[digest]bool   // clients that have signed in
	queues  map[string]*queue // by network
}

// queue has the clients of one address that need a slow hash. Only the first waits for the checker's turn,
// so that addresses take turns.
type queue struct {
	turn   chan struct{}
	length int
}

type digest [sha256.Size]byte

// guess is an attempt without its password.
type guess struct {
	credential string
	password   digest
	client     digest
	network    string
}

func newChecker(now func() time.Time) *checker {
	started := now()
	return &checker{
		key: []byte(rand.Text()), turn: make(chan struct{}, 1),
		elapsed: func() time.Duration { return now().Sub(started) },
		sleep:   func(ctx context.Context, d time.Duration) { pause.For(ctx, d) },
		guesses: throttle.NewTable(throttle.Rate{N: guessBurst, Per: guessBurst * guessInterval}, remembered),
		right:   map[string]digest{}, wrong: map[digest]bool{}, known: map[digest]bool{}, queues: map[string]*queue{},
	}
}

// check returns nil if a client has the password of a credential, which matches tells slowly.
func (c *checker) check(ctx context.Context, credential string, a bus.Attempt, matches func(string) bool) error {
	network := ingest.Neighborhood(a.From).String()
	g := guess{credential: credential, network: network, password: c.digest(credential, a.Password), client: c.digest(network, a.Name, a.ClientID)}

	err := c.attempt(ctx, g, func() bool { return matches(a.Password) })
	if errors.Is(err, bus.ErrGuessing) {
		c.sleep(ctx, guessInterval) // if the guessing has stopped, the client gets in without another attempt
		err = c.attempt(ctx, g, func() bool { return matches(a.Password) })
	}
	return err
}

func (c *checker) attempt(ctx context.Context, g guess, matches func() bool) error {
	decided, verdict := c.decide(g, nil)
	if decided {
		return verdict
	}

	turn, leave := c.enqueue(g.network)
	defer leave()
	if err := takeTurn(ctx, turn); err != nil {
		return err
	}
	defer func() { <-turn }()

	err := c.inTurn(ctx, func() {
		// The clients ahead of this one may have found the password, or used up the address's guesses.
		if decided, verdict = c.decide(g, nil); !decided {
			_, verdict = c.decide(g, new(matches()))
		}
	})
	if err != nil {
		return err
	}
	return verdict
}

// enqueue adds a client to the queue of its address.
func (c *checker) enqueue(network string) (turn chan struct{}, leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	q := c.queues[network]
	if q == nil {
		q = &queue{turn: make(chan struct{}, 1)}
		c.queues[network] = q
	}
	q.length++

	return q.turn, func() {
		c.mu.Lock()
		defer c.mu.Unlock()

		q.length--
		if q.length == 0 {
			delete(c.queues, network)
		}
	}
}

// decide judges a guess, and reports false if that needs the slow hash. matched is the hash's result, or nil.
func (c *checker) decide(g guess, matched *bool) (decided bool, verdict error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if matched != nil && *matched {
		remember(c.right, g.credential, g.password)
	}
	right, isKnown := c.right[g.credential]
	guesser, at := g.network+" "+strconv.FormatBool(c.known[g.client]), c.elapsed()

	switch {
	case c.wrong[g.password]: // the answer tells nothing new
		return true, errWrongPassword
	case !c.guesses.Allows(guesser, at, 1):
		return true, errGuessing
	case isKnown && hmac.Equal(right[:], g.password[:]):
		remember(c.known, g.client, true)
		return true, nil
	case isKnown || matched != nil:
		c.guesses.Take(guesser, at, 1)
		remember(c.wrong, g.password, true)
		return true, errWrongPassword
	}
	return false, nil
}

// inTurn calls hash when no other hash is being computed, which bounds the memory and leaves the other
// cores to the node.
func (c *checker) inTurn(ctx context.Context, hash func()) error {
	if err := takeTurn(ctx, c.turn); err != nil {
		return err
	}
	defer func() { <-c.turn }()

	hash()
	return nil
}

func takeTurn(ctx context.Context, turn chan<- struct{}) error {
	select {
	case turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: the node is checking the passwords of other clients; try again", device.ErrBusy)
	}
}

func (c *checker) digest(parts ...string) digest {
	mac := hmac.New(sha256.New, c.key)
	for _, part := range parts {
		fmt.Fprintf(mac, "%d:%s", len(part), part)
	}
	return digest(mac.Sum(nil))
}

// remember adds an entry to a table. A full table forgets an arbitrary entry.
func remember[K comparable, V any](table map[K]V, key K, value V) {
	for other := range table {
		if len(table) < remembered {
			break
		}
		delete(table, other)
	}
	table[key] = value
}
