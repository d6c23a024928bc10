package catalog

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

const (
	// A source is sampled again after 30 times as long as its last sample took, within these limits.
	minFresh, maxFresh = time.Second, 30 * time.Second
	// keepFields is how long a field stays listed after the samples have stopped finding it, at most.
	keepFields = 10 * time.Minute
	// cachedFields limits the cache to about 20 MiB of usual fields.
	cachedFields = 50_000
	// samplers is how many samples a node takes at once.
	samplers = 2
)

// samples caches the fields of sources. Each new sample adds to the earlier samples, so that a rare field does
// not come and go between two queries. A new edition of the source discards the earlier samples.
type samples struct {
	past  pastsql.Peeker
	turns chan struct{}

	mu      sync.Mutex // guards the following
	entries map[sampleKey]sampled
	size    int                         // the sum of the entries' weights
	running map[sampleKey]chan struct{} // closed when the sample has ended
}

// sampleKey has all that decides which records a user gets who may read the source at all.
type sampleKey struct{ source, group string }

type sampled struct {
	fields       fields // immutable
	edition      string // see hub.Parts.PastEdition
	began, fresh time.Time
}

func newSamples(past pastsql.Peeker) *samples {
	return &samples{past: past, turns: make(chan struct{}, samplers), entries: map[sampleKey]sampled{}, running: map[sampleKey]chan struct{}{}}
}

// get returns the fields of a source that the user may read. The result must not be changed.
func (c *samples) get(ctx context.Context, user users.User, source, edition string) (fields, error) {
	key := sampleKey{source: source}
	if source == sql.DevicesSource || source == syntax.TwinsSource {
		key.group = user.Devices
	}
	for {
		now := c.past.Now()
		c.mu.Lock()
		old, done := c.entries[key], c.running[key]
		if now.Sub(old.began) > keepFields || old.edition != edition {
			old = sampled{edition: edition, began: now}
		}
		if len(old.fields) > 0 && (done != nil || now.Before(old.fresh)) {
			c.mu.Unlock()
			return old.fields, nil
		}
		if done == nil {
			c.running[key] = make(chan struct{})
			c.mu.Unlock()
			return c.refresh(ctx, user, key, old)
		}
		c.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (c *samples) refresh(ctx context.Context, user users.User, key sampleKey, old sampled) (fields, error) {
	next := sampled{edition: old.edition, began: old.began}
	defer func() { c.finish(key, next) }()
	select {
	case c.turns <- struct{}{}:
		defer func() { <-c.turns }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	reader, release := c.past.Peek(user)
	defer release()
	start, s, found := c.past.Now(), sample{shapes: map[uint64]int{}}, fields{}
	if key.source != syntax.TwinsSource { // twins have no past, so a field that is gone was deleted
		found = old.fields.aged()
	}
	err := cmp.Or(s.collect(ctx, reader, key.source, start, len(found) > 0), s.addFields(ctx, key.source, found))
	// A file that cannot be read must not stop the queries that do not need that file.
	if ctx.Err() != nil || err != nil && len(found) == 0 {
		return nil, fmt.Errorf("cannot find the columns of %s: %w", key.source, cmp.Or(context.Cause(ctx), err))
	}
	now := c.past.Now()
	next.fields, next.fresh = found, now.Add(min(max(30*now.Sub(start), minFresh), maxFresh))
	return found, nil
}

// finish stores a sample unless it is empty, and evicts arbitrary other samples if the cache is full.
func (c *samples) finish(key sampleKey, next sampled) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.running[key])
	delete(c.running, key)
	if len(next.fields) == 0 {
		return
	}
	c.size += len(next.fields) - len(c.entries[key].fields)
	c.entries[key] = next
	for other, e := range c.entries {
		if c.size <= cachedFields {
			break
		} else if other != key {
			c.size -= len(e.fields)
			delete(c.entries, other)
		}
	}
}
