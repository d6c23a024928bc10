package routes

import (
	"context"
	"fmt"
	"sync"

	"github.com/gemello/gemello/actors/partition/devices"
)

// Node is the gateway's node. *actors.Node implements it.
type Node interface {
	Plan() *devices.RoutingPlan
	SetGatewayRouting(context.Context, *devices.GatewayRouting) error
}

// Options configure a [Table].
type Options struct {
	Node Node
	Hub  string // the name of the node, which begins the names of its topics
	// Changed is called after Apply has switched routes and created their topics. It may be nil.
	Changed func()
}

// Table holds the routes of a gateway. It is safe for concurrent use.
type Table struct {
	o  Options
	mu sync.Mutex // held during Apply
}

// Open returns the routes that the node has stored, and stores the default plan if there are none.
// Call it before the gateway accepts its first message.
func Open(ctx context.Context, o Options) (*Table, error) {
	if o.Node.Plan().Gateway == nil {
		if err := o.Node.SetGatewayRouting(ctx, Default().routing(o.Hub)); err != nil {
			return nil, fmt.Errorf("cannot set up the gateway's default route: %w", err)
		}
	}
	return &Table{o: o}, nil
}

// Apply replaces the routes. When it returns nil, every message that is accepted afterwards follows
// the plan. Applying the current plan again writes nothing.
func (t *Table) Apply(ctx context.Context, p Plan) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.o.Changed != nil {
		defer t.o.Changed() // also after an error, because the routes may have been stored
	}
	if err := t.o.Node.SetGatewayRouting(ctx, p.routing(t.o.Hub)); err != nil {
		return fmt.Errorf("cannot apply the routes: %w", err)
	}
	return nil
}

// Topics returns the topics to which the current routes lead.
func (t *Table) Topics() []string { return t.o.Node.Plan().Gateway.Topics() }

// StoreBytes returns the deployment's limit for waiting messages, or 0 if it sets none.
func (t *Table) StoreBytes() int64 { return t.o.Node.Plan().Gateway.StoreBytes }
