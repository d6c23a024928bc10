package pipelineapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// ActorStates is the state of the actors that users write.
type ActorStates interface {
	// Access describes one pipeline, and DeviceAccess all pipelines whose actors have keys of devices.
	Access(pipeline string) (ActorAccess, error)
	DeviceAccess() ([]ActorAccess, error)
	List(ctx context.Context, q ActorQuery) (ActorPage, error)
	// Reset forgets one page of keys, and returns when that is committed.
	Reset(ctx context.Context, q ActorQuery, a device.Audit) (ActorReset, error)
	// Set replaces the state and the timers of keys, and returns when that is committed.
	Set(ctx context.Context, pipeline string, keys []ActorKey, a device.Audit) error
}

// ActorAccess decides who may read the state of a pipeline's actors.
type ActorAccess struct {
	Pipeline   string
	Topics     []string // that the pipeline reads or writes, without the messages of devices
	References bool     // the pipeline has reference data
}

// ActorQuery selects keys of a pipeline's actors. Only Pipeline is required.
type ActorQuery struct {
	Pipeline, Actor string
	Key, Device     string
	Created         int64 // the CreatedOffset of Device, which hides the keys of earlier devices with its ID
	After           string
	Limit           int
}

// ActorKey is the actor of one key.
type ActorKey struct {
	Actor  string               `json:"actor"`
	Key    json.RawMessage      `json:"key"`
	State  json.RawMessage      `json:"state"`
	Timers map[string]time.Time `json:"timers"`
	// Datetimes has the indexes of the values of Key that are datetimes. JSON shows those as strings.
	Datetimes []int `json:"datetimes,omitempty"`
}

// ActorPage is a page of keys. It may be short or empty although Next is set.
type ActorPage struct {
	Keys []ActorKey `json:"keys"`
	Next string     `json:"next,omitempty"`
}

// ActorReset is the outcome of a reset. If Next is set, more keys may be left.
type ActorReset struct {
	Forgotten int    `json:"forgotten"`
	Next      string `json:"next,omitempty"`
}

// ActorsLoaded is the outcome of setting keys.
type ActorsLoaded struct {
	Loaded int `json:"loaded"`
}

// Limits of one request that sets keys.
const (
	MaxSetActorKeys  = 1000
	MaxSetActorBytes = 2 << 20
)

// deviceActors is what the actors of one pipeline keep about a device.
type deviceActors struct {
	Pipeline    string     `json:"pipeline"`
	Keys        []ActorKey `json:"keys"`
	Truncated   bool       `json:"truncated,omitempty"`
	Unavailable bool       `json:"unavailable,omitempty"`
}

// maxDeviceActorKeys bounds the keys that all pipelines together show of one device.
const maxDeviceActorKeys = 100

// actorQuery reads a request about a pipeline's state, and checks that the user may read the pipeline's topics.
func (a *handlers) actorQuery(c *rest.Call) (q ActorQuery, err error) {
	values := c.R.URL.Query()
	for _, name := range []string{"actor", "key"} {
		if values.Has(name) && values.Get(name) == "" { // an unset variable in a script must not reset everything
			return q, fmt.Errorf("%w: the %s is empty; to select every %[2]s, leave it out", device.ErrArgument, name)
		}
	}
	q = ActorQuery{Actor: values.Get("actor"), Key: values.Get("key"), After: values.Get("after")}
	if q.Pipeline, err = pipelineName(c); err != nil {
		return q, err
	}
	if q.Limit, err = rest.PageSize(values.Get("limit"), 0, math.MaxInt32); err != nil {
		return q, err
	}
	access, err := a.ActorStates.Access(q.Pipeline)
	if err != nil {
		return q, err
	}
	return q, a.Permit(c, users.ReadHub, access.Topics...)
}

func (a *handlers) listActorState(ctx context.Context, c *rest.Call) error {
	q, err := a.actorQuery(c)
	if err != nil {
		return err
	}
	page, err := a.ActorStates.List(ctx, q)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(page))
}

func (a *handlers) resetActorState(ctx context.Context, c *rest.Call) error {
	q, err := a.actorQuery(c)
	if err != nil {
		return err
	}
	reset, err := a.ActorStates.Reset(ctx, q, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(reset))
}

// keysToSet is the list of keys in a request.
type keysToSet []ActorKey

// UnmarshalJSON leaves the list empty if it is too long. Decoding would take a hundred times the size of the body.
func (l *keysToSet) UnmarshalJSON(b []byte) error {
	*l = nil
	var all rest.Elements
	if err := json.Unmarshal(b, &all); err != nil || len(all) > MaxSetActorKeys {
		return err
	}
	return json.Unmarshal(b, (*[]ActorKey)(l))
}

func (a *handlers) setActorState(ctx context.Context, c *rest.Call) error {
	q, err := a.actorQuery(c)
	if err != nil {
		return err
	}
	var page struct {
		Keys keysToSet `json:"keys"`
	}
	if err := c.Decode(MaxSetActorBytes, &page); err != nil {
		return err
	}
	if len(page.Keys) == 0 || q.Key != "" {
		return fmt.Errorf("%w: give 1 to %d keys in the body's member 'keys', and no key in the URL", device.ErrArgument, MaxSetActorKeys)
	}
	for i := range page.Keys {
		k := &page.Keys[i]
		if k.Key == nil || k.State == nil { // a misspelled member must not delete the state
			return fmt.Errorf("%w: entry %d needs the members 'key' and 'state'", device.ErrArgument, i+1)
		}
		k.Actor = cmp.Or(q.Actor, k.Actor)
	}
	if err := a.ActorStates.Set(ctx, q.Pipeline, page.Keys, c.Audit); err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(ActorsLoaded{len(page.Keys)}))
}

// listDeviceActors shows only actors that receive nothing but the device's own messages. The key of any
// other actor can equal a device's ID although the rows come from other devices.
func (a *handlers) listDeviceActors(ctx context.Context, c *rest.Call) error {
	ref := device.Ref{Device: c.Path[3]}
	if err := ref.Valid(); err != nil {
		return err
	}
	entry, err := a.Devices.Identity(ctx, ref)
	if err != nil {
		return err
	}
	all, err := a.ActorStates.DeviceAccess()
	if err != nil {
		return err
	}
	list, room := []deviceActors{}, maxDeviceActorKeys
	for _, p := range all {
		if (p.References && c.User.Limited()) || !a.MayRead(c.User, p.Topics) {
			continue
		}
		// A pipeline that is not running must not hide the others.
		page, err := a.ActorStates.List(ctx, ActorQuery{Pipeline: p.Pipeline, Device: ref.Device, Created: entry.Identity.CreatedOffset(), Limit: room + 1})
		if n := min(len(page.Keys), room); err != nil || len(page.Keys) > 0 {
			keys := append([]ActorKey{}, page.Keys[:n]...)
			list = append(list, deviceActors{Pipeline: p.Pipeline, Keys: keys, Truncated: n < len(page.Keys) || page.Next != "", Unavailable: err != nil})
			room -= n
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Pipelines []deviceActors `json:"pipelines"`
	}{list}))
}
