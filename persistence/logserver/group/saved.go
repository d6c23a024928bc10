package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// Key names what is stored of a group: the group itself, or one of the members of
// a consumer group, which are stored one by one because each of them changes
// alone.
type Key struct{ Group, Member string }

// maxName is the longest string of Kafka's protocol: the codec takes longer ones.
const maxName = math.MaxInt16

// maxSaved bounds what a classic group is stored with after each rebalance, and
// maxSubscription a member of a consumer group, which may change with each request.
const (
	maxSaved        = 16 << 20
	maxSubscription = 1 << 20
)

// Kinds of groups, as they are stored.
const (
	savedAsClassic  = "classic"
	savedAsConsumer = "consumer"
)

// Unsaved returns what is to be stored and has changed since the last call, as
// JSON; nil is to be deleted. Members may not hear of what they have before it is
// stored: a later coordinator that has not heard of them could give the same
// partitions to others.
func (c *Coordinator) Unsaved() map[Key][]byte {
	out := c.unsaved
	c.unsaved = nil
	return out
}

// save has v stored; nil deletes.
func (c *Coordinator) save(k Key, v any) {
	var b []byte
	if v != nil {
		// Nothing in these types can fail.
		b, _ = json.Marshal(v)
	}
	if c.unsaved == nil {
		c.unsaved = make(map[Key][]byte)
	}
	c.unsaved[k] = b
}

// Restore makes groups of what Unsaved returned, with the same generations and
// epochs. Their members have a session from now on to show that they are still
// there. The error tells of groups that can't be restored; the others are.
func (c *Coordinator) Restore(now time.Time, saved map[Key][]byte) error {
	members := make(map[string]map[string][]byte)
	for k, b := range saved {
		if members[k.Group] == nil {
			members[k.Group] = make(map[string][]byte)
		}
		members[k.Group][k.Member] = b
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if err := c.restore(now, name, members[name]); err != nil {
			errs = append(errs, fmt.Errorf("cannot restore consumer group %q: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

func (c *Coordinator) restore(now time.Time, name string, saved map[string][]byte) error {
	var kind struct{ Kind string }
	if err := json.Unmarshal(saved[""], &kind); err != nil {
		return err
	}
	if c.groups[name] != nil {
		return errors.New("the consumer group already exists")
	}
	var g group
	var fill func() error
	switch kind.Kind {
	case savedAsClassic:
		classic := newClassic(c, name, now)
		g, fill = classic, func() error { return classic.restore(now, saved[""]) }
	case savedAsConsumer:
		consumer := newConsumer(c, name, now)
		g, fill = consumer, func() error { return consumer.restore(now, saved) }
	default:
		return fmt.Errorf("unknown consumer group type %q", kind.Kind)
	}
	e := c.put(name, g, c.opts.Owner(name))
	if e == nil {
		return fmt.Errorf("the limit of %d consumer groups is reached", len(c.groups))
	}
	if err := fill(); err != nil {
		c.release(e)
		return err
	}
	c.schedule(e)
	return nil
}
