package backup

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/actor"
)

// actorPlan turns the entries of a backup into the records of a restored hub's actors.
type actorPlan struct {
	hub      string
	from, to int32 // partitions of the hub
	list     []*restored
	byID     map[string]*restored
	// created has the offset at which each device was created. It is nil unless keys end with their devices.
	created map[string]int64
}

type restored struct {
	state
	topic eventlog.TopicSpec // without partitions if the backup lacks the state
	// last has a position for each partition in the backup, and earlier the lists of earlier restores.
	last    []actor.Position
	earlier [][]actor.Position
}

// recordSink takes a record for the restored log.
type recordSink func(topic string, partition int32, key string, value []byte) error

// newActorPlan begins the plan for a restored hub with a number of partitions.
func newActorPlan(h *backupfile.Header, partitions int32) *actorPlan {
	return &actorPlan{hub: h.Hub, from: h.Partitions, to: partitions, byID: map[string]*restored{}}
}

// Check must get each entry of the backup once, in order, before the other methods are called.
func (p *actorPlan) Check(e *backupfile.Entry) error {
	if e.Kind == backupfile.KindSetting {
		return p.addStates(e.Key, e.Value)
	}
	if e.Kind != backupfile.KindActor {
		return nil
	}
	r, key, err := p.find(e)
	switch {
	case err != nil:
		return err
	case key == "" && r.last == nil:
		return p.begin(r, e)
	case int(e.Partition) >= len(r.last):
		return damaged(e, errors.New("the actor has no such partition"))
	case key == actor.ProgressKey:
		return r.noteProgress(e)
	case !strings.HasPrefix(key, actor.KeyPrefix):
		return damaged(e, errors.New("the kind of record is unknown"))
	}
	return nil
}

func (p *actorPlan) addStates(key string, value []byte) error {
	if p.from != p.to {
		value = settings.Repartitioned(key, value)
	}
	for _, s := range statesOf(key, value) {
		r := &restored{state: s, topic: eventlog.ActorStateTopic(p.hub, s.id, 0)}
		if !eventlog.IsActorState(p.hub, r.topic.Name) || p.byID[s.id] != nil {
			return fmt.Errorf("%w: the setting %.200q has the invalid state ID %.40q", backupfile.ErrCorrupt, key, s.id)
		}
		if s.ofDevice && p.created == nil {
			p.created = map[string]int64{}
		}
		p.list, p.byID[s.id] = append(p.list, r), r
	}
	return nil
}

// find returns the state of an entry, and the key of its record. That key is empty in the first entry.
func (p *actorPlan) find(e *backupfile.Entry) (*restored, string, error) {
	id, key, _ := strings.Cut(e.Key, "/")
	if r := p.byID[id]; r != nil && (key == "" || r.last != nil) {
		return r, key, nil
	}
	return nil, "", damaged(e, errors.New("the backup has no such actor"))
}

func (p *actorPlan) begin(r *restored, e *backupfile.Entry) error {
	n, err := strconv.Atoi(string(e.Value))
	switch {
	case err != nil || n < 1 || n > int(p.from):
		return damaged(e, errors.New("the number of partitions is invalid"))
	case r.op != nil:
		r.topic = streams.ActorTopic(p.hub, p.to, r.pipeline, r.op)
	case p.from == p.to:
		r.topic.Partitions = int32(n)
	default:
		return fmt.Errorf("cannot move the state of %s to other partitions, because the pipeline's query does not compile; fix or delete the pipeline, and create a new backup", r)
	}
	r.last = make([]actor.Position, n)
	return nil
}

func (r *restored) noteProgress(e *backupfile.Entry) error {
	progress, err := actor.DecodeProgress(e.Value)
	if err != nil {
		return damaged(e, err)
	}
	r.last[e.Partition] = progress.Last
	for _, list := range progress.Earlier {
		if !slices.ContainsFunc(r.earlier, func(o []actor.Position) bool { return slices.Equal(o, list) }) {
			r.earlier = append(r.earlier, list)
		}
	}
	return nil
}

func damaged(e *backupfile.Entry, err error) error {
	return fmt.Errorf("%w: cannot decode the actor record %.200q: %w", backupfile.ErrCorrupt, e.Key, err)
}

// Topics returns the topics that the restore creates.
func (p *actorPlan) Topics() (topics []eventlog.TopicSpec) {
	for _, r := range p.list {
		if r.last != nil {
			topics = append(topics, r.topic)
		}
	}
	return topics
}

// Reserved returns the topics that must not exist before the restore.
func (p *actorPlan) Reserved() (names []string) {
	for _, r := range p.list {
		names = append(names, r.topic.Name)
	}
	return names
}

// NoteState must get each entry of backupfile.KindState before the first call of Move.
func (p *actorPlan) NoteState(e *backupfile.Entry) error {
	if p.created == nil {
		return nil
	}
	id, err := devices.IdentityOf(e.Key, e.Value)
	if id != nil && id.ModuleID == "" {
		p.created[strings.Clone(id.DeviceID)] = id.CreatedOffset()
	}
	return err
}

// Move writes the record of an entry of backupfile.KindActor, if the restored hub has such a record.
func (p *actorPlan) Move(e *backupfile.Entry, write recordSink) error {
	r, key, err := p.find(e)
	if err != nil || key == "" {
		return err
	}
	if r.op == nil {
		return write(r.topic.Name, e.Partition, key, e.Value)
	}
	tuple, ok := strings.CutPrefix(key, actor.KeyPrefix)
	if !ok {
		return nil
	}
	if r.ofDevice { // the restored log lacks the deletions that the actor had not read
		id, since, err := actor.DeviceOf([]byte(tuple), e.Value)
		if err != nil {
			return damaged(e, err)
		}
		if created, exists := p.created[id]; !exists || since < created {
			return nil
		}
	}
	return write(r.topic.Name, streams.ActorPartition(r.op, []byte(tuple), r.topic.Partitions), key, e.Value)
}

// Finish writes the positions of the actors whose input may be read again. Any new partition can have keys
// of any old partition, so each gets all positions.
func (p *actorPlan) Finish(write recordSink) error {
	for _, r := range p.list {
		progress := actor.Progress{Earlier: r.earlier}
		if slices.ContainsFunc(r.last, func(at actor.Position) bool { return at != actor.Position{} }) {
			progress.Earlier = append(progress.Earlier, r.last)
		}
		if !r.rereads || progress.Earlier == nil {
			continue
		}
		value := progress.Append(nil)
		for partition := range r.topic.Partitions {
			if err := write(r.topic.Name, partition, actor.ProgressKey, value); err != nil {
				return err
			}
		}
	}
	return nil
}
