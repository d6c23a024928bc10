package streams

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// ActorQuery selects keys of a pipeline's actors.
type ActorQuery struct {
	Pipeline string
	Actor    string // "": all actors
	// Key is one value, or a JSON array of several; "": all keys. Device selects the keys that end with that
	// device instead.
	Key, Device string
	// Created is the offset at which Device was created. A pipeline that is behind may still have the keys of
	// an earlier device with that ID.
	Created int64
	// After is the Next of the previous page. Limit bounds the keys of a page; 0 is the greatest limit.
	After string
	Limit int
}

// ActorPage is the answer to an [ActorQuery]. A page may be short or empty although Next is set.
type ActorPage struct {
	Keys      []actor.View
	Forgotten int
	Next      string // "": this is the last page
}

// Limits of a page. The core of a partition does nothing else while it makes a page.
const (
	maxListedKeys    = 1000
	maxForgottenKeys = 20_000
	maxPageBytes     = 1 << 20
)

// actorKeys asks one core for a page of a table.
type actorKeys struct {
	Source    string
	Partition int32
	Topic     string // of the table
	Page      actor.Page
	Forget    bool
	// Set replaces keys instead. Page.Since is then an offset of the device log at which their devices existed.
	Set []actor.Entry
}

type actorKeysReply struct {
	Views []byte // as JSON
	Keys  int
	Next  []byte
}

func (*actorKeys) toRunner() {}

// ActorState lists keys with their state and timers, partition by partition.
func (rn *Runner) ActorState(ctx context.Context, q ActorQuery) (ActorPage, error) {
	return rn.visitActors(ctx, q, false)
}

// ResetActors forgets the keys of a page, and returns when that is committed. The audit record is durable before.
func (rn *Runner) ResetActors(ctx context.Context, q ActorQuery, a device.Audit) (ActorPage, error) {
	if _, err := rn.actorParts(q); err != nil {
		return ActorPage{}, err
	}
	if err := rn.checkOneKey(ctx, q); err != nil {
		return ActorPage{}, err
	}
	if err := rn.auditActors(ctx, "reset", q.Pipeline, a); err != nil {
		return ActorPage{}, err
	}
	return rn.visitActors(ctx, q, true)
}

func (rn *Runner) auditActors(ctx context.Context, action, name string, a device.Audit) error {
	return rn.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		key := settings.Pipeline + name
		return []settings.Entry{{Key: key, Value: values[key], Audit: catalog.PipelineAudit(action, name, a)}}, nil
	})
}

// checkOneKey returns an error if the text of a query's key selects different keys, such as 7 and "7".
func (rn *Runner) checkOneKey(ctx context.Context, q ActorQuery) error {
	var first json.RawMessage
	for more := q.Key != ""; more; more = q.After != "" {
		page, err := rn.ActorState(ctx, q)
		if err != nil {
			return err
		}
		for _, v := range page.Keys {
			if first != nil && !bytes.Equal(first, v.Key) {
				return fmt.Errorf("cannot reset the key %.100q, because it can mean two keys; give the key as [%.100s] or [%.100s]%.0w", q.Key, first, v.Key, device.ErrArgument)
			}
			first = v.Key
		}
		q.After = page.Next
	}
	return nil
}

// actorCursor is ActorPage.Next: a place in the result of actorParts, and a tuple there.
type actorCursor struct {
	Part uint16
	From []byte
}

func (rn *Runner) visitActors(ctx context.Context, q ActorQuery, forget bool) (page ActorPage, err error) {
	parts, err := rn.actorParts(q)
	if err != nil {
		return page, err
	}
	var at actorCursor
	if text, err := base64.RawURLEncoding.DecodeString(q.After); err != nil || q.After != "" && json.Unmarshal(text, &at) != nil {
		return page, fmt.Errorf("the continuation token is invalid; use the token of the previous page%.0w", device.ErrArgument)
	}
	keys, room := maxListedKeys, maxPageBytes
	if forget {
		keys, room = maxForgottenKeys, math.MaxInt32
	}
	if q.Limit > 0 {
		keys = min(keys, q.Limit)
	}
	for int(at.Part) < len(parts) {
		if keys <= 0 || room <= 0 {
			text, err := json.Marshal(at)
			page.Next = base64.RawURLEncoding.EncodeToString(text)
			return page, err
		}
		m := parts[at.Part]
		if m.Forget, m.Page.Keys, m.Page.Bytes = forget, keys, room; !m.Page.Exact && bytes.Compare(at.From, m.Page.From) > 0 {
			m.Page.From = at.From
		}
		r, err := rn.askActors(ctx, &m)
		if err == nil {
			err = page.add(r, forget)
		}
		if err != nil {
			return page, err
		}
		if keys, room, at.From = keys-r.Keys, room-len(r.Views), r.Next; len(r.Next) == 0 {
			at.Part++
		}
	}
	return page, nil
}

// askActors waits a few seconds for a partition that is starting or moving.
func (rn *Runner) askActors(ctx context.Context, m *actorKeys) (*actorKeysReply, error) {
	patience, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		r, err := askOwner[*actorKeysReply](ctx, rn, m.Partition, m)
		if !errors.Is(err, device.ErrUnavailable) || !pause.For(patience, 100*time.Millisecond) {
			return r, err
		}
	}
}

func (p *ActorPage) add(r *actorKeysReply, forgotten bool) error {
	if forgotten {
		p.Forgotten += r.Keys
		return nil
	}
	var views []actor.View
	err := json.Unmarshal(r.Views, &views)
	p.Keys = append(p.Keys, views...)
	return err
}

// actorParts returns a request for each range of a table that a query selects.
func (rn *Runner) actorParts(q ActorQuery) (parts []actorKeys, err error) {
	d := rn.catalog.Stored(q.Pipeline)
	if d.Name == "" {
		return nil, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, q.Pipeline)
	}
	queries, err := rn.catalog.PlanFor(&d, true)
	if err != nil {
		return nil, err
	}
	nodes := sql.Actors(queries)
	if q.Actor != "" || len(nodes) == 0 {
		node, err := sql.FindActor(queries, q.Actor)
		if err != nil {
			return nil, fmt.Errorf("pipeline %q: %w%.0w", d.Name, err, device.ErrArgument)
		}
		nodes = []*sql.Query{node}
	}
	for _, node := range nodes {
		parts = append(parts, rn.partsOfActor(&d, node, q)...)
	}
	if op := nodes[0].Actor(); len(parts) == 0 && q.Device == "" {
		return nil, fmt.Errorf(`the key of %s has %d values, so give the key as a JSON array such as ["a", 1]%.0w`, op.Function, len(op.Keys), device.ErrArgument)
	}
	return parts, nil
}

func (rn *Runner) partsOfActor(d *pipelines.Definition, node *sql.Query, q ActorQuery) (parts []actorKeys) {
	op, source := node.Actor(), node.Source
	topic := ActorTopic(rn.Hub, rn.Group.Partitions, d, op)
	switch {
	case op.Device < 0:
		source = rn.catalog.ShuffleOf(d).Name
	case node.FromDevices:
		source = rn.Topics.DeviceLog
	default:
		topic.Partitions = 1 // the input of a gateway's module
	}
	add := func(p int32, tuple []byte, exact bool) {
		parts = append(parts, actorKeys{Source: source, Partition: p, Topic: topic.Name, Page: actor.Page{Range: actor.RangeOf(tuple), Exact: exact, Typed: true, Since: q.Created}})
	}
	switch {
	case q.Device != "":
		if tuple := windows.AppendStringTuple(nil, q.Device); op.Device >= 0 {
			add(ActorPartition(op, tuple, topic.Partitions), tuple, len(op.Keys) == 1)
		}
	case q.Key != "":
		for _, tuple := range pipelines.TuplesOf(node, q.Key) {
			add(ActorPartition(op, tuple, topic.Partitions), tuple, true)
		}
	default:
		for p := range topic.Partitions {
			add(p, nil, false)
		}
	}
	return parts
}

// ActorPartition returns which partition of an actor's topic has the key with a tuple.
func ActorPartition(op *sql.Actor, tuple []byte, partitions int32) int32 {
	if values, err := windows.DecodeTuple(tuple, nil); op.Device >= 0 && err == nil && len(values) > 0 {
		return partitionOfKey(values[0].Str(), int(partitions))
	}
	return int32(stage.Hash(tuple) % uint64(partitions))
}

func (rn *Runner) answerActorKeys(ctx context.Context, m *actorKeys) (*actorKeysReply, error) {
	_, h := rn.hostOf(m.Source, m.Partition)
	err := fmt.Errorf(`the actor is not running on partition %d; try again when "gemello pipeline list" shows that the pipeline is running%.0w`, m.Partition, device.ErrUnavailable)
	if h == nil {
		return nil, err
	}
	do, r := h.Do, &actorKeysReply{}
	if m.Forget || len(m.Set) > 0 {
		do = h.DoAndCommit
	}
	var views []actor.View
	failed := do(ctx, func(c host.Core) {
		tables := c.(*pipelinesCore).ActorTables()
		switch i := slices.IndexFunc(tables, func(t *pipelines.ActorTable) bool { return t.Topic == m.Topic && t.Ready }); {
		case i < 0:
		case len(m.Set) > 0:
			err = c.(*pipelinesCore).setKeys(tables[i], m)
		case m.Forget:
			r.Keys, r.Next, err = tables[i].Forget(m.Page)
		default:
			views, r.Next, err = tables[i].List(tables[i].Actor, m.Page)
			r.Keys = len(views)
		}
	})
	if failed != nil {
		return nil, failed
	}
	if err == nil {
		r.Views, err = json.Marshal(views)
	}
	return r, err
}

// ActorTopic returns the topic for the state of one of a definition's actors, in a hub with a number of partitions.
func ActorTopic(hub string, partitions int32, d *pipelines.Definition, op *sql.Actor) eventlog.TopicSpec {
	if op.Device < 0 {
		partitions = d.ShuffleWidth(partitions)
	}
	return eventlog.ActorStateTopic(hub, d.Actors.Map()[op.ID()], partitions)
}
