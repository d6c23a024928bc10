package schemastore

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/payload"
)

const (
	// missingFor is how long a lookup believes that a schema is missing. A tail can last for hours.
	missingFor = 10 * time.Second
	// maxRemembered limits the IDs that a lookup or a Reader remembers, because a producer chooses them.
	maxRemembered = 1024
)

// Schemas returns a function that waits for the schemas of a stored registry, until ctx ends. It is
// for callers that never replay their input. Several goroutines may call the function. Without a URL,
// Schemas returns nil.
func (r *Registries) Schemas(ctx context.Context, url string) payload.Schemas {
	if url == "" {
		return nil
	}
	l := &lookup{Registries: r, url: url, missing: map[uint32]time.Time{}}
	return func(id uint32) (*payload.Schema, error) {
		if known, ok := l.known.Load(id); ok {
			return known.(*payload.Schema), nil
		}
		s, err := l.find(ctx, id)
		if err != nil {
			return nil, fmt.Errorf("%w%.0w", err, device.ErrUnavailable)
		}
		return s, nil
	}
}

// lookup is the state of a function that Schemas has returned.
type lookup struct {
	*Registries
	url   string
	known sync.Map // *payload.Schema by ID

	mu      sync.Mutex           // guards missing, and is held while the registry is asked
	missing map[uint32]time.Time // when the registry lacked the ID
}

func (l *lookup) find(ctx context.Context, id uint32) (*payload.Schema, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.stored(id); s != nil {
		return s, nil
	}
	if at, ok := l.missing[id]; ok && l.o.Now().Sub(at) < missingFor {
		return nil, nil
	}
	p, err := l.takeTurn(ctx, paceKey{url: l.url})
	if err != nil {
		return nil, err
	}
	a, err := l.ask(ctx, p, l.url, []uint32{id})
	p.leave()
	switch {
	case err != nil:
		return nil, err
	case len(a.missing) > 0:
		if len(l.missing) == maxRemembered {
			clear(l.missing)
		}
		l.missing[id] = l.o.Now()
		return nil, nil
	}
	if err := l.keep(ctx, l.url, a, nil); err != nil {
		return nil, err
	}
	if s := l.stored(id); s != nil {
		return s, nil
	}
	return nil, unknownRegistry(l.url)
}

// stored returns the hub's copy of a schema, or nil.
func (l *lookup) stored(id uint32) *payload.Schema {
	registry := l.view.Get().find(l.url)
	if registry == nil || registry.schemas[id] == nil {
		return nil
	}
	s := registry.schemas[id].schema()
	l.known.Store(id, s)
	return s
}
