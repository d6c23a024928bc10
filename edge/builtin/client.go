package builtin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
)

// Gateway opens sessions for the gateway's own modules. *children.Hub implements it.
type Gateway interface {
	// ConnectModule opens a session that needs no credential. It waits until the gateway has an
	// identity for the module, which at the first start requires the hub.
	ConnectModule(ctx context.Context, moduleID string, s ingest.Session) (ingest.Link, error)
}

// Handler answers a direct method. payload and response are JSON; an empty response stands for null.
type Handler func(ctx context.Context, name string, payload []byte) (status int, response []byte)

// Options configure a Client.
type Options struct {
	Gateway Gateway
	Module  string       // the module's ID, such as "$edgeAgent"
	Methods Handler      // nil: the module does not subscribe to direct methods
	Logger  *slog.Logger // nil: nothing is logged
}

// reconnectDelay keeps a client whose session ends again and again from using up the CPU.
const reconnectDelay = 200 * time.Millisecond

// Client is the session of one module. Its methods may be called from any goroutine, also before
// Run. They wait until Run has opened the session.
type Client struct {
	o Options

	mu      sync.Mutex    // guards the following
	link    ingest.Link   // nil while there is no session
	changed chan struct{} // closed and replaced when the link or the desired properties change
}

// New returns a client that does nothing until Run is called.
func New(o Options) *Client {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Client{o: o, changed: make(chan struct{})}
}

// Run keeps the module connected until ctx ends. It returns when all method handlers have returned.
func (c *Client) Run(ctx context.Context) {
	for ctx.Err() == nil {
		delay := reconnectDelay
		if err := c.serve(ctx); err != nil && ctx.Err() == nil {
			c.o.Logger.Warn("cannot connect a built-in module of the edge gateway; trying again", "module", c.o.Module, "err", err)
			delay = 5 * time.Second
		}
		pause.For(ctx, delay)
	}
}

// serve runs one session.
func (c *Client) serve(ctx context.Context) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	s := &session{client: c, end: end, calls: make(chan call, maxCalls)}
	link, err := c.o.Gateway.ConnectModule(ctx, c.o.Module, s)
	if err != nil {
		return err
	}
	if c.o.Methods != nil {
		link.Ready(ingest.FeatureMethods, true)
	}
	c.announce(func() { c.link = link })
	s.answer(ctx, link)
	c.announce(func() { c.link = nil })
	link.Close(ingest.ReasonClient, nil)
	return nil
}

// announce makes a change under the lock and wakes the callers that wait for one.
func (c *Client) announce(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	close(c.changed)
	c.changed = make(chan struct{})
}

// await returns the link once there is one, and a channel that is closed at the next change.
func (c *Client) await(ctx context.Context) (ingest.Link, <-chan struct{}, error) {
	for {
		c.mu.Lock()
		link, changed := c.link, c.changed
		c.mu.Unlock()
		if link != nil {
			return link, changed, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
}

// Twin is a module's twin as the gateway last knew it.
type Twin struct {
	// Desired and Reported are JSON objects, each with its member $version.
	Desired, Reported               json.RawMessage
	DesiredVersion, ReportedVersion int64
}

// Twin returns the module's twin.
func (c *Client) Twin(ctx context.Context) (Twin, error) {
	link, _, err := c.await(ctx)
	if err != nil {
		return Twin{}, err
	}
	return readTwin(ctx, link)
}

// NextDesired returns the twin as soon as its desired properties differ from those of seen. With
// the zero Twin it returns the current twin. It fails only when ctx ends.
func (c *Client) NextDesired(ctx context.Context, seen Twin) (Twin, error) {
	for {
		link, changed, err := c.await(ctx)
		if err != nil {
			return Twin{}, err
		}
		twin, err := readTwin(ctx, link)
		if err != nil {
			pause.For(ctx, reconnectDelay)
			if ctx.Err() != nil {
				return Twin{}, ctx.Err()
			}
			continue
		}
		if !bytes.Equal(twin.Desired, seen.Desired) {
			return twin, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Twin{}, ctx.Err()
		}
	}
}

// PatchReported merges a JSON patch into the reported properties. It returns when the gateway has
// stored the change.
func (c *Client) PatchReported(ctx context.Context, patch []byte) error {
	link, _, err := c.await(ctx)
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	link.PatchReported(patch, 0, func(_ int64, err error) { done <- err })
	return wait(ctx, done)
}

// Publish sends messages as the module, in order, and returns when the gateway's log has all of
// them. The property $.on in a message's bag names its output.
func (c *Client) Publish(ctx context.Context, messages []ingest.Message) error {
	link, _, err := c.await(ctx)
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	link.PublishAll(messages, func(err error) { done <- err })
	return wait(ctx, done)
}

func wait(ctx context.Context, done <-chan error) error {
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func readTwin(ctx context.Context, link ingest.Link) (Twin, error) {
	var body []byte
	done := make(chan error, 1)
	link.Twin(func(b []byte, err error) { body = b; done <- err })
	if err := wait(ctx, done); err != nil {
		return Twin{}, err
	}
	var sections struct{ Desired, Reported json.RawMessage }
	if err := json.Unmarshal(body, &sections); err != nil {
		return Twin{}, fmt.Errorf("cannot read the module's twin: %w: %w", device.ErrFormat, err)
	}
	return Twin{sections.Desired, sections.Reported, versionOf(sections.Desired), versionOf(sections.Reported)}, nil
}

// versionOf returns the member $version of a twin's section, or 0 if there is none.
func versionOf(section []byte) int64 {
	var v struct {
		Version int64 `json:"$version"`
	}
	if json.Unmarshal(section, &v) != nil {
		return 0
	}
	return v.Version
}
