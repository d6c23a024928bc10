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
	list     []*restoredActor
	byID     map[string]*restoredActor
	// created has the offset at which each device was created. It is nil unless keys end with their devices.
	created map[string]int64
}

// restoredActor is what a plan knows about the state of one actor.
type restoredActor struct {
	actorState
	topic eventlog.TopicSpec // without partitions if the backup lacks the state
	// last has a position for each partition in the backup, and earlier the lists of earlier restores.
	last    []actor.Position
	earlier [][]actor.Position
}

// hasBegun reports whether the plan has seen the state's first entry.
func (r *restoredActor) hasBegun() bool { return r.last != nil }

// newActorPlan begins the plan for a restored hub with a number of partitions.
func newActorPlan(h *backupfile.Header, partitions int32) *actorPlan {
	return &actorPlan{hub: h.Hub, from: h.Partitions, to: partitions, byID: map[string]*restoredActor{}}
}

// check adds an entry to the plan. It must get each setting and actor record of the backup once, in order,
// before the other methods are called.
func (p *actorPlan) check(e *backupfile.Entry) error {
	if e.Kind == backupfile.KindSetting {
		return p.addStates(e.Key, e.Value)
	}

	r, key, err := p.find(e)
	switch {
	case err != nil:
		return err
	case key == "" && !r.hasBegun():
		return p.begin(r, e)
	case int(e.Partition) >= len(r.last):
		return damagedActor(e, errors.New("the actor has no such partition"))
	case key == actor.ProgressKey:
		return r.noteProgress(e)
	case !strings.HasPrefix(key, actor.KeyPrefix):
		return damagedActor(e, errors.New("the kind of record is unknown"))
	}
	return nil
}

// addStates adds the states that a setting names.
func (p *actorPlan) addStates(key string, value []byte) error {
	if p.from != p.to {
		value = settings.Repartitioned(key, value)
	}

	for _, s := range actorStatesOf(key, value) {
		r := &restoredActor{actorState: s, topic: eventlog.ActorStateTopic(p.hub, s.id, 0)}
		if !eventlog.IsActorState(p.hub, r.topic.Name) || p.byID[s.id] != nil {
			return fmt.Errorf("%w: the setting %.200q has the invalid state ID %.40q", backupfile.ErrCorrupt, key, s.id)
		}

		if s.ofDevice && p.created == nil {
			p.created = map[string]int64{}
		}
		p.list = append(p.list, r)
		p.byID[s.id] = r
	}
	return nil
}

// find returns the state of an entry, and the key of its record. That key is empty in the first entry.
func (p *actorPlan) find(e *backupfile.Entry) (*restoredActor, string, error) {
	id, key, _ := strings.Cut(e.Key, "/")
	if r := p.byID[id]; r != nil && (key == "" || r.hasBegun()) {
		return r, key, nil
	}
	return nil, "", damagedActor(e, errors.New("the backup has no such actor"))
}

// begin reads the first entry of a state, and decides how many partitions the state's topic gets.
func (p *actorPlan) begin(r *restoredActor, e *backupfile.Entry) error {
	n, err := strconv.Atoi(string(e.Value))
	if err != nil || n < 1 || n > int(p.from) {
		return damagedActor(e, errors.New("the number of partitions is invalid"))
	}

	switch {
	case r.op != nil: // the query says where each key belongs
		r.topic = streams.ActorTopic(p.hub, p.to, r.pipeline, r.op)
	case p.from == p.to: // without the query, each key can only stay on its partition
		r.topic.Partitions = int32(n)
	default:
		return fmt.Errorf("cannot move the state of %s to other partitions, because the pipeline's query does not compile; fix or delete the pipeline, and create a new backup", r)
	}

	r.last = make([]actor.Position, n)
	return nil
}

// noteProgress keeps the positions of one partition.
func (r *restoredActor) noteProgress(e *backupfile.Entry) error {
	progress, err := actor.DecodeProgress(e.Value)
	if err != nil {
		return damagedActor(e, err)
	}
	r.last[e.Partition] = progress.Last

	// An earlier restore has given the same lists to all partitions.
	for _, list := range progress.Earlier {
		if !slices.ContainsFunc(r.earlier, func(o []actor.Position) bool { return slices.Equal(o, list) }) {
			r.earlier = append(r.earlier, list)
		}
	}
	return nil
}

func damagedActor(e *backupfile.Entry, err error) error {
	return fmt.Errorf("%w: cannot decode the actor record %.200q: %w", backupfile.ErrCorrupt, e.Key, err)
}

// topics returns the topics that the restore creates.
func (p *actorPlan) topics() (topics []eventlog.TopicSpec) {
	for _, r := range p.list {
		if r.hasBegun() {
			topics = append(topics, r.topic)
		}
	}
	return topics
}

// reserved returns the topics that must not exist before the restore.
func (p *actorPlan) reserved() (names []string) {
	for _, r := range p.list {
		names = append(names, r.topic.Name)
	}
	return names
}

// noteDevice notes when a device was created. It must get each entry of backupfile.KindState
// before the first call of move.
func (p *actorPlan) noteDevice(e *backupfile.Entry) error {
	if p.created == nil {
		return nil
	}

	id, err := devices.IdentityOf(e.Key, e.Value)
	if id != nil && id.ModuleID == "" {
		p.created[strings.Clone(id.DeviceID)] = id.CreatedOffset()
	}
	return err
}

// move writes the record of an entry of backupfile.KindActor, if the restored hub has such a record.
func (p *actorPlan) move(e *backupfile.Entry, write recordSink) error {
	r, key, err := p.find(e)
	if err != nil {
		return err
	}

	tuple, isKey := strings.CutPrefix(key, actor.KeyPrefix)
	switch {
	case key == "": // the first entry is not a record
		return nil
	case r.op == nil: // without the query, the state is copied as it is
		return write(r.topic.Name, e.Partition, key, e.Value)
	case !isKey: // finish writes the positions
		return nil
	}

	if r.ofDevice { // the restored log lacks the deletions that the actor had not read
		id, since, err := actor.DeviceOf([]byte(tuple), e.Value)
		if err != nil {
			return damagedActor(e, err)
		}

		created, exists := p.created[id]
		createdAgain := since < created
		if !exists || createdAgain {
			return nil
		}
	}

	return write(r.topic.Name, streams.ActorPartition(r.op, []byte(tuple), r.topic.Partitions), key, e.Value)
}

// finish writes the positions of the actors whose input may be read again. Any new partition can have keys
// of any old partition, so each gets all positions.
func (p *actorPlan) finish(write recordSink) error {
	for _, r := range p.list {
		if !r.rereads {
			continue
		}

		progress := actor.Progress{Earlier: r.earlier}
		hadRows := slices.ContainsFunc(r.last, func(at actor.Position) bool { return at != actor.Position{} })
		if hadRows {
			progress.Earlier = append(progress.Earlier, r.last)
		}
		if progress.Earlier == nil {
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
