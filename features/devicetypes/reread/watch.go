package reread

import (
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	// settleTime is how long the nodes may go on reading new messages with an earlier type or twin.
	settleTime = 5 * time.Second
	// restFactor is the time between two rounds, as a multiple of the time that a round takes.
	restFactor = 10
)

// Lead runs the jobs and a [watcher] until ctx ends. Because one goroutine does both, a survey never reports
// messages that a job has just corrected.
func (s *Service) Lead(ctx context.Context) {
	w := s.newWatcher()
	for s.Sleep(ctx, time.Second) {
		w.step(ctx)
	}
}

// watcher surveys the messages of senders that get a type, for example through a tag.
//
// # Steps
//
//  1. It lists the fleet at its start, and when the types select other devices. Otherwise it reads only the
//     twins that the partitions report as changed.
//  2. It surveys a new member's older messages at once, and the messages of the next settleTime afterwards.
//  3. Once a minute, it stores the [checkpoint] of each type that has changed. The next leader surveys only the
//     types whose checkpoints do not match.
//
// A survey that runs out of time warns only if there is a reason for suspicion: see [suspicion].
type watcher struct {
	*Service
	types      *catalog.Set // of the last complete round; nil before the first
	partitions []watched
	sums       map[string]uint32 // of the hashes of each type's members
	joined     map[joining]*search
	queue      []search

	nextRound, nextChores time.Time
}

type watched struct {
	position int64
	members  map[string]string // the type's name by device.Ref.Key
}

// joining groups the new members that one survey looks at.
type joining struct {
	name string
	why  suspicion
}

// checkpoint says that the members of a type have been surveyed.
type checkpoint struct {
	Sum uint32 `json:"sum"` // of the type's meaning and its members
	At  int64  `json:"at"`
}

func (s *Service) newWatcher() *watcher {
	return &watcher{Service: s, partitions: make([]watched, s.Fleet.Partitions()), sums: map[string]uint32{}, joined: map[joining]*search{}}
}

func (w *watcher) step(ctx context.Context) {
	for name, r := range w.records.Get() {
		if r.Job.State == Running {
			_ = w.round(ctx) // after the job, a survey that runs out of time would raise a false doubt
			w.run(ctx, name, r.Job.ID)
		}
	}
	began := w.Past.Now()
	if began.Before(w.nextRound) {
		return
	}
	// The log and the partitions report their own failures, and the next round goes on where this one has stopped.
	if err := w.round(ctx); err == nil && !began.Before(w.nextChores) {
		w.doChores(ctx, began)
	}
	w.nextRound = began.Add(restFactor * w.Past.Now().Sub(began))
}

func (w *watcher) round(ctx context.Context) error {
	if err := w.surveyDue(ctx); err != nil { // so the queue does not grow while surveys fail
		return err
	}
	types := w.Catalog.Current()
	if len(types.Entries) == 0 {
		clear(w.partitions)
		clear(w.sums)
		w.types = types
		return nil
	}
	for p := range w.partitions {
		if err := w.follow(ctx, types, int32(p)); err != nil {
			return err
		}
	}
	w.plan(types)
	w.types = types
	return w.surveyDue(ctx)
}

// selectsAsBefore reports whether each twin has the same type as it had with the types of the last round.
func (w *watcher) selectsAsBefore(types *catalog.Set) bool {
	return w.types != nil && slices.EqualFunc(w.types.Entries, types.Entries, func(a, b *catalog.Entry) bool {
		return a.Name == b.Name && a.Devices == b.Devices && (a.Err == nil) == (b.Err == nil)
	})
}

// selectsOthers reports whether a type is new, or has another selector or priority than its old version.
func selectsOthers(old, t *catalog.Entry) bool {
	return old == nil || old.Devices != t.Devices || old.Priority != t.Priority
}

// follow brings the members in a partition up to date.
func (w *watcher) follow(ctx context.Context, types *catalog.Set, p int32) error {
	part := &w.partitions[p]
	changed, err := w.Fleet.TwinsChangedSince(ctx, p, part.position)
	if err != nil {
		return err
	}
	unseen := map[string]bool{}
	for _, key := range changed.Keys {
		unseen[key] = true
	}
	if !changed.Known || !w.selectsAsBefore(types) {
		for key := range part.members { // the list lacks the deleted members
			unseen[key] = true
		}
		err := w.eachDocument(ctx, p, func(doc *device.Document) {
			delete(unseen, doc.Identity.Ref().Key())
			w.see(types, part, doc)
		})
		if err != nil {
			return err
		}
	}
	for key := range unseen {
		doc, err := w.Fleet.Twin(ctx, device.ParseKey(key))
		switch {
		case isMissing(err):
			w.assign(part, key, "")
		case err != nil:
			return err
		default:
			w.see(types, part, &doc)
		}
	}
	part.position = changed.Position
	return nil
}

// assign notes the type of a sender, and returns its previous type. The name "" stands for no type.
func (w *watcher) assign(part *watched, key, name string) (previous string) {
	previous = part.members[key]
	hash := crc32.ChecksumIEEE([]byte(key))
	w.sums[previous] -= hash
	w.sums[name] += hash
	if part.members == nil {
		part.members = map[string]string{}
	}
	if name == "" {
		delete(part.members, key)
	} else {
		part.members[strings.Clone(key)] = name
	}
	return previous
}

// see notes the type of a sender, and adds a new member to w.joined.
func (w *watcher) see(types *catalog.Set, part *watched, doc *device.Document) {
	ref := doc.Identity.Ref()
	t := types.Of(ref.Device, &doc.Twin)
	if t == nil {
		w.assign(part, ref.Key(), "")
		return
	}
	previous := w.assign(part, ref.Key(), t.Name)
	created := doc.Identity.Created().UnixMilli()
	written := doc.Twin.ChangedAt(nil).UnixMilli()
	alwaysMember := written <= created && doc.Twin.ModelID == "" && w.selectsAsBefore(types)
	if previous == t.Name || alwaysMember {
		return
	}
	group := joining{t.Name, gotType}
	from := created
	switch {
	case w.types == nil:
		if at := w.records.Get()[t.Name].Surveyed.At; at == 0 || written < at {
			group.why = routine
		}
	case written <= t.Updated.UnixMilli() && selectsOthers(w.types.Named(t.Name), t):
		return // Service.Applied surveys this member
	case previous != "":
		group.why = readByOther
		from = 0 // the other type may have read imports that are older than the device
	}
	q := w.joined[group]
	if q == nil {
		q = &search{name: t.Name, why: group.why, arrived: windows.Since(windows.TickOfMillis(from))}
		w.joined[group] = q
	}
	q.devices = append(q.devices, strings.Clone(ref.Device))
	q.arrived = q.arrived.Join(windows.Since(windows.TickOfMillis(from)))
}

// plan queues the surveys of the new members, and of the messages that were on their way when a type changed.
func (w *watcher) plan(types *catalog.Set) {
	now := w.Past.Now().UnixMilli()
	settled := now + settleTime.Milliseconds()
	for _, q := range w.joined {
		if w.types == nil && w.records.Get()[q.name].Surveyed.Sum == w.sumOf(types, q.name) {
			continue
		}
		q.arrived = q.arrived.WithToMillis(now)
		w.queue = append(w.queue, *q, search{name: q.name, devices: q.devices, arrived: windows.SpanOfMillis(now, settled)})
	}
	clear(w.joined)
	for _, t := range types.Entries {
		if w.types != nil && w.types.Named(t.Name) != t {
			w.queue = append(w.queue, search{name: t.Name, devices: w.devicesOf(t.Name), arrived: windows.SpanOfMillis(t.Updated.UnixMilli(), settled)})
		}
	}
}

func (w *watcher) devicesOf(name string) (ids []string) {
	for _, part := range w.partitions {
		for key, other := range part.members {
			if other == name {
				ids = append(ids, device.ParseKey(key).Device)
			}
		}
	}
	return ids
}

func (w *watcher) sumOf(types *catalog.Set, name string) uint32 {
	return w.sums[name] + meaningOf(types.Named(name))
}

// surveyDue runs the queued surveys whose periods have ended.
func (w *watcher) surveyDue(ctx context.Context) error {
	now := w.Past.Now().UnixMilli()
	for {
		i := slices.IndexFunc(w.queue, func(q search) bool { return q.arrived.ToMillis() <= now })
		if i < 0 {
			return nil
		}
		name := w.queue[i].name
		types := w.Catalog.Current()
		found, err := w.survey(ctx, types, w.queue[i])
		_, damaged := errors.AsType[*history.FileError](err)
		if err != nil && !damaged && !errors.Is(err, errOutOfTime) {
			return err
		}
		if !found.Arrived.IsZero() && meaningOf(types.Named(name)) == meaningOf(w.Catalog.Current().Named(name)) {
			err := w.update(ctx, name, nil, func(r *record) error {
				r.Stale.merge(found)
				return nil
			})
			if err != nil {
				return err
			}
		}
		w.queue = slices.Delete(w.queue, i, i+1)
	}
}

// doChores stores the checkpoints after a complete round, and tidies the records. What fails is repeated next time.
func (w *watcher) doChores(ctx context.Context, roundBegan time.Time) {
	w.nextChores = roundBegan.Add(time.Minute)
	for _, t := range w.types.Entries {
		sum := w.sumOf(w.types, t.Name)
		if sum == w.records.Get()[t.Name].Surveyed.Sum {
			continue
		}
		if slices.ContainsFunc(w.queue, func(q search) bool { return q.name == t.Name }) {
			sum = 0 // the next leader must look at the members again
		}
		_ = w.update(ctx, t.Name, nil, func(r *record) error {
			r.Surveyed = checkpoint{Sum: sum, At: roundBegan.UnixMilli()}
			return nil
		})
	}
	for name, r := range w.records.Get() {
		_ = w.tidy(ctx, name, r)
	}
}
