package devices

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// Core keeps the identities and twins of the devices and modules of one
// partition of the device log.
type Core struct {
	o          DevicesOptions
	position   int64
	arrival    windows.Tick
	counts     device.Statistics
	sessions   int64 // persistent ones without a connection
	cache      documents
	contents   contents
	feedback   hiddenNotices
	files      hiddenNotices
	due        schedule
	commands   partition.CommandFigures
	values     namedValues // beside devices
	configs    configurations
	indexes    indexes
	activity   activityTable
	merger     latestMerger
	jobs       map[string]*device.Job        // some of the jobs that have devices here, as they were made
	groups     map[string]*group.Group       // some groups of jobs and campaigns, by condition; nil if invalid
	campaigns  map[string]*campaign.Campaign // likewise
	touched    []string                      // keys of entities changed since the last Take, in order of change
	isTouched  map[string]bool               // the same as a set
	changes    changes
	recent     recentChanges
	history    twinHistory
	effects    *partition.Effects
	suppressed bool
	unsaved    int64
	router     *router
	sweep      markSweep
	mirror     mirrorState
	issued     certificateCache
	awaited    map[string]struct{} // keys of the senders whose report can settle a wanted value; nil until loaded
	refused    error               // of the reply to the current record, even if the reply was not sent
}

// New returns the core at the given position with the state that
// o.State holds.
func New(o DevicesOptions, position int64) (*Core, error) {
	if o.CacheItems == 0 {
		o.CacheItems = 4096 / int(o.scarcity())
	}
	d := &Core{
		o: o, position: position, arrival: windows.Unset,
		cache: newDocuments(o.State, o.CacheItems), contents: newContents(o.State), isTouched: map[string]bool{}, effects: &partition.Effects{},
		feedback: newNotices[feedbackItem]('f', decodeFeedback), files: newNotices[fileItem]('n', decodeFile),
		router: newRouter(o.Routing), values: newNamedValues(o.State), jobs: map[string]*device.Job{},
		campaigns: map[string]*campaign.Campaign{},
	}
	d.history.Topic, d.cache.activity = o.History, &d.activity
	if err := d.activity.load(o.State); err != nil {
		return nil, err
	}
	if err := d.loadCounts(); err != nil {
		return nil, err
	}
	if err := d.loadIndexes(); err != nil {
		return nil, err
	}
	return d, d.loadQueues()
}

// Position returns the offset of the next record.
func (d *Core) Position() int64 { return d.position }

// Skip moves past offsets that hold no data records.
func (d *Core) Skip(next int64) { d.position = max(d.position, next) }

// Suppress turns outputs, replies and notices off while committed input is
// replayed; the changelog of what was replayed is committed already.
func (d *Core) Suppress(on bool) {
	d.suppressed = on
	if !on {
		d.untouch()
	}
}

func (d *Core) untouch() {
	clear(d.isTouched)
	d.touched = d.touched[:0]
	clear(d.contents.touched)
	clear(feedbackOf(d).touched)
	clear(filesOf(d).touched)
	clear(d.values.touched)
}

// Effects returns what was effected since the last Take.
func (d *Core) Effects() *partition.Effects { return d.effects }

// Arrival returns the arrival clock.
func (d *Core) Arrival() windows.Tick { return d.arrival }

// changedWeight is how many records a changed document counts for, so that a host
// that saves every 200,000 records holds no more than about 5,000 documents that
// wait for it, of 3 KiB and more each: an import of a large fleet spent a third of
// its CPU time on marking them.
const changedWeight = 40

// valueBytesPerRecord is how many bytes of changed named values count as one record, so that
// the same host holds no more than about 6 MiB of them.
const valueBytesPerRecord = 32

// Unsaved counts the records since the last Save, or more when many documents or named
// values have changed: they stay in memory until then. When indexes or large latest
// values wait for a save, it is more than any.
func (d *Core) Unsaved() int64 {
	if d.indexes.urgent() || d.latestOverBudget() {
		return math.MaxInt64
	}
	return max(d.unsaved, d.o.scarcity()*changedWeight*int64(len(d.cache.changed)), d.values.bytes/valueBytesPerRecord)
}

// Tick does nothing: the host passes the time to SaveActivity, also while input arrives.
func (d *Core) Tick(a, wall windows.Tick) error { return nil }

// Touch does nothing: documents are read when they are changed.
func (d *Core) Touch([][]byte) {}

// Stamp does nothing: records of the device log carry their arrival.
func (d *Core) Stamp(estimate, wall windows.Tick) {}

// Replay applies one journal entry. What messages were routed by needs no
// replay: their copies were committed.
func (d *Core) Replay(e partition.Entry) error {
	switch e.Kind {
	case partition.EntryRoutes:
		return nil
	case partition.EntryIdle:
		return d.replaySave(e.Time)
	case partition.EntryRules:
		period, n := binary.Uvarint(e.Payload)
		d.SwitchLatest(latest.Period(period))
		if n < len(e.Payload) {
			d.ReadNaN()
		}
		if n+1 < len(e.Payload) {
			d.ReadTopics()
		}
		return nil
	}
	return fmt.Errorf("cannot replay device state: unexpected journal entry type %d", e.Kind)
}

// Apply handles the record at the core's position. The error is that of
// reading state; a record that can't be applied is answered with its error or
// goes to the dead-letter topic.
func (d *Core) Apply(r *partition.Record) error {
	d.refused = nil
	err := d.apply(r)
	if err == nil && d.refused != nil {
		err = d.storeRefusal(r)
	}
	if err == nil && d.router.err != nil {
		err, d.router.err = d.router.err, nil
	}
	return err
}

func (d *Core) apply(r *partition.Record) error {
	d.position = r.Offset + 1
	d.arrival = max(d.arrival, r.Arrival)
	d.unsaved++
	if !d.sweep.loaded || r.Arrival >= d.sweep.at {
		if err := d.forgetMarks(r.Arrival); err != nil {
			return err
		}
	}
	kind := r.Header(device.HeaderKind)
	if refused, err := d.refuseOnGateway(partition.Text(kind), r); refused || err != nil {
		return err
	}
	if r.Offset < d.o.HeldBelow && startsWork(partition.Text(kind)) {
		return nil
	}
	if isAction(partition.Text(kind), r) {
		return d.action(string(kind), r)
	}
	if writesFields(partition.Text(kind), r) {
		return d.fieldRecord(string(kind), r)
	}
	if isCommand(string(kind)) {
		return d.command(string(kind), r)
	}
	switch string(kind) {
	case device.KindTelemetry, "":
		if err := d.rememberForwarded(r); err != nil {
			return err
		}
		return d.telemetry(r)
	case device.KindBatch:
		return d.batchRecord(r)
	case device.KindSetting, device.KindRestored:
		return nil
	case device.KindIdentity:
		return d.identity(r)
	case device.KindDelete:
		return d.delete(r)
	case device.KindReread:
		return d.reread(r)
	case KindForget:
		return d.forget(r)
	case KindExpire:
		return d.expire(r)
	case device.KindCertificate:
		return d.certificate(r)
	case device.KindReported:
		return d.reported(r)
	case device.KindTwin:
		return d.twin(r)
	case device.KindMirror:
		return d.mirrorRecord(r)
	case device.KindConnected:
		return d.presence(r, true)
	case device.KindDisconnected:
		return d.presence(r, false)
	case device.KindSubscribed:
		return d.subscribed(r)
	case device.KindFeedback:
		return d.feedbackRecord(r)
	case device.KindFile:
		return d.file(r)
	case device.KindFiles:
		return d.filesRecord(r)
	case device.KindConfig:
		return d.config(r)
	case device.KindJob:
		return d.job(r)
	case device.KindJobPart:
		return d.jobPart(r)
	case device.KindJobStep:
		return d.jobStep(r)
	case campaign.KindCampaign:
		return d.campaignRecord(r)
	case campaign.KindPart:
		return d.campaignPart(r)
	case campaign.KindAnswer:
		return d.answerRecord(r)
	case enrollment.KindEnrollment:
		return d.enrollment(r)
	case enrollment.KindRegistration:
		return d.registration(r)
	default:
		d.refuse(r, fmt.Sprintf("unknown record kind %q", clip(kind)))
		return nil
	}
}

func (d *Core) identity(r *partition.Record) error {
	ref := refOf(r)
	var c device.Change
	err := c.UnmarshalBinary(r.Value)
	if err == nil && c.Wanted.Ref() != ref {
		err = fmt.Errorf("%w: the record's key and module header refer to %q, but its body refers to %q", device.ErrArgument, ref, c.Wanted.Ref())
	}
	if err != nil {
		return d.reject(r, err)
	}
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	// Records of versions that made no modules for edge devices lack the header:
	// replayed, they have to give what they gave.
	edge := string(r.Header(device.HeaderEdge)) == "true"
	var current *device.Identity
	if doc != nil && !(edge && c.Claims(&doc.Identity)) {
		current = &doc.Identity
	}
	next, refused := c.Apply(current, d.at(r))
	if refused == nil && c.Registers(current, &next) {
		if refused, err = d.refuseBlocked(ref.Device); err != nil {
			return err
		}
	}
	n := Device{Document: device.Document{Twin: device.NewTwinAt(d.at(r))}}
	var initial device.DesiredChange
	if refused == nil && doc == nil && len(c.Twin) > 0 {
		initial, refused = n.Twin.Apply(&device.TwinChange{DeviceID: ref.Device, ModuleID: ref.Module, Body: c.Twin}, r.Arrival.Time())
	}
	if refused == nil && doc == nil && ref.Module != "" {
		if refused, err = d.addModule(ref); err != nil {
			return err
		}
	}
	if refused != nil {
		d.reply(r, partition.Reply{Err: refused})
		return nil
	}
	if doc != nil {
		n = *doc
		d.count(&doc.Entry, -1)
	}
	n.Identity = next
	if err := d.trackCertificates(r, current, &next); err != nil {
		return err
	}
	if doc == nil {
		if err := d.inheritRemains(r, ref, &n.Twin); err != nil {
			return err
		}
		d.created(r, &n)
		d.twinEvent(r, &n, false, &initial.Delta)
	}
	changed, err := d.configure(r, &n)
	if err != nil {
		return err
	}
	d.count(&n.Entry, +1)
	d.put(ref.Key(), &n)
	d.notifyIdentity(ref, n.Modules)
	if doc != nil && doc.Identity.Status != next.Status {
		if err := d.saveModuleActivity(&n); err != nil {
			return err
		}
	}
	if changed {
		if err := d.deploy(r, &n); err != nil {
			return err
		}
	}
	if edge && next.IoTEdge && (doc == nil || !doc.Identity.IoTEdge) {
		if err := d.makeEdgeModules(r, ref); err != nil {
			return err
		}
	}
	d.reply(r, partition.Reply{Document: &n.Document})
	return nil
}

func (d *Core) delete(r *partition.Record) error {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	if doc == nil {
		d.reply(r, partition.Reply{Err: ref.NotFound()})
		return nil
	}
	if err := doc.Identity.Match(string(r.Header(device.HeaderIfMatch))); err != nil {
		d.reply(r, partition.Reply{Err: err})
		return nil
	}
	var modules []Device
	if ref.Module != "" {
		err = d.dropModule(ref)
	} else if err = d.leaveCampaigns(r, ref.Device); err == nil {
		modules, _, err = d.Modules(ref.Device)
	}
	if err != nil {
		return err
	}
	for i := range modules {
		if err := errors.Join(d.unconfigure(&modules[i]), d.dropWanted(modules[i].Identity.Ref())); err != nil {
			return err
		}
		d.dropCommands(modules[i].Identity.Ref(), &modules[i].Queue)
		d.countSession(&modules[i], -1)
		d.leaveRemains(r, &modules[i])
		d.put(modules[i].Identity.Ref().Key(), nil)
		d.lifecycleEvent(r, &modules[i], operationDelete)
	}
	if err := errors.Join(d.unconfigure(doc), d.dropWanted(ref)); err != nil {
		return err
	}
	if err := d.trackCertificates(r, &doc.Identity, nil); err != nil {
		return err
	}
	if forgotten, err := d.values.get(nameForgotten + ref.Key()); err != nil {
		return err
	} else if forgotten != nil {
		d.values.put(nameForgotten+ref.Key(), nil)
	}
	d.count(&doc.Entry, -1)
	d.countSession(doc, -1)
	d.dropCommands(ref, &doc.Queue)
	d.leaveRemains(r, doc)
	d.noteDeletion(r, ref)
	d.put(ref.Key(), nil)
	d.lifecycleEvent(r, doc, operationDelete)
	d.notifyIdentity(ref, doc.Modules)
	d.reply(r, partition.Reply{Document: &doc.Document})
	return nil
}

// change applies fn to a copy of the entity's document and keeps it when fn
// succeeds.
func (d *Core) change(r *partition.Record, fn func(*Device) (partition.Reply, error)) error {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	if doc == nil {
		d.reply(r, partition.Reply{Err: ref.NotFound()})
		return nil
	}
	n := *doc
	reply, err := fn(&n)
	if err != nil {
		d.reply(r, partition.Reply{Err: err})
		return nil
	}
	if err := d.keepConfigured(r, &n); err != nil {
		return err
	}
	d.reply(r, reply)
	return nil
}

func (d *Core) reported(r *partition.Record) error {
	err := d.change(r, func(n *Device) (partition.Reply, error) {
		if err := n.Twin.MatchReported(r.Header(device.HeaderIfMatch)); err != nil {
			return partition.Reply{}, err
		}
		version, delta, err := n.Twin.PatchReported(r.Value, r.Arrival.Time())
		if err != nil {
			return partition.Reply{}, err
		}
		n.Presence.LastActivity = r.Arrival.Time()
		d.twinEvent(r, n, false, &delta)
		return partition.Reply{Version: version}, nil
	})
	if err != nil || d.refused != nil {
		return err
	}
	if err := d.reportedAnswer(r); err != nil {
		return err
	}
	return d.markUnsent(r)
}

func (d *Core) twin(r *partition.Record) error {
	c := twinChangeOf(r)
	return d.change(r, func(n *Device) (partition.Reply, error) {
		version, err := d.changeTwin(r, n, &c)
		return partition.Reply{Version: version, Document: &n.Document}, err
	})
}

// changeTwin applies a service's change to a copy of a document.
func (d *Core) changeTwin(r *partition.Record, n *Device, c *device.TwinChange) (int64, error) {
	if err := n.Twin.Match(c.IfMatch); err != nil {
		return 0, err
	}
	c.KeepsHistory, c.Created = keepsTagHistory(r), n.Identity.Created()
	change, err := n.Twin.Apply(c, r.Arrival.Time())
	if err != nil {
		return 0, err
	}
	if change.Patch != nil {
		d.notify(partition.Notice{Ref: n.Identity.Ref(), Kind: partition.NoticeDesired, Version: change.Version, Patch: change.Patch})
	}
	d.twinEvent(r, n, c.Replace, &change.Delta)
	return change.Version, nil
}

func (d *Core) at(r *partition.Record) device.Position {
	return device.Position{Partition: d.o.Partition, Offset: r.Offset, Time: r.Arrival.Time()}
}

// put keeps the document, nil for deleted, and marks it for the changelog.
func (d *Core) put(key string, doc *Device) {
	if d.history.Running() && !d.suppressed {
		d.router.err = errors.Join(d.router.err, d.noteTwin(key, doc))
	}
	d.foldLatest(key, doc)
	d.cache.put(key, doc)
	d.activity.put(key, doc)
	if doc == nil {
		delete(d.merger.tooOld, key)
	}
	if doc == nil && !d.suppressed {
		d.writeActivityRecord(key, nil)
	}
	d.changes.put(key, doc, d.position)
	d.recent.put(key, d.position)
	d.schedule(key, doc)
	if !d.isTouched[key] {
		d.isTouched[key] = true
		d.touched = append(d.touched, key)
	}
}

func (d *Core) reply(r *partition.Record, reply partition.Reply) {
	d.refused = reply.Err
	if request := r.Header(device.HeaderRequest); len(request) > 0 && !d.suppressed {
		reply.Request, reply.Next = string(request), d.position
		d.effects.Replies = append(d.effects.Replies, reply)
	}
}

func (d *Core) notify(n partition.Notice) {
	if !d.suppressed {
		d.effects.Notices = append(d.effects.Notices, n)
	}
}

// Take returns the effects with the changelog of all entities changed since the
// last one, and goes on with next.
func (d *Core) Take(next *partition.Effects) *partition.Effects {
	e := d.effects
	d.effects = next
	if d.suppressed {
		d.untouch()
		return e
	}
	state, twins := e.Topic(d.o.StateTopic), e.Topic(d.o.TwinsTopic)
	for _, key := range d.touched {
		doc := d.cache.peek(key)
		d.foldLatest(key, doc) // the record covers all messages below the current position
		d.changelog(e, state, key, doc, func(b []byte) []byte {
			b, err := appendState(b, d.position, doc)
			if err != nil {
				panic(err) // the document was validated when it was applied
			}
			return b
		})
		d.changelog(e, twins, device.ParseKey(key).String(), doc, func(b []byte) []byte { return doc.AppendServiceView(b) })
	}
	d.contents.take(e, state)
	feedbackOf(d).take(e, state)
	filesOf(d).take(e, state)
	d.values.take(d, e, state)
	d.untouch()
	return e
}

// changelog emits a document in the form that value gives it under a key, or a
// tombstone. A module's key alone would choose another partition than its
// device's, so the input's is asked for.
func (d *Core) changelog(e *partition.Effects, topic uint32, key string, doc *Device, value func([]byte) []byte) {
	b := e.Room()
	from := len(b)
	b = append(b, key...)
	mid := len(b)
	if doc != nil {
		b = value(b)
	}
	e.Done(topic, b, from, mid)
	e.Alongside()
	if doc == nil {
		e.Tombstone()
	}
}

// Get returns the document of a device or module, or nil when there is none.
func (d *Core) Get(ref device.Ref) (*Device, error) { return d.cache.get(ref.Key()) }

// List returns up to limit devices with ids above after, in order of id.
func (d *Core) List(after string, limit int) ([]Device, error) {
	return d.cache.list(after, limit, isDevice)
}

// ListEntities is List for devices and modules whose keys lie above after: those
// of a device come right behind it.
func (d *Core) ListEntities(after device.Ref, limit int) ([]Device, error) {
	return d.cache.list(after.Key(), limit, func(string) bool { return true })
}

// Close does nothing: the core holds no budget.
func (d *Core) Close() {}

// Report fills in figures.
func (d *Core) Report(f *partition.Figures) {
	f.Devices = d.counts.Total
	f.Routing = d.router.report()
	f.Commands = d.commands
	f.Commands.Queued = int64(d.due.queued)
	f.Sessions = d.sessions
	f.Latest = d.merger.figures
}

func clip(b []byte) []byte { return b[:min(len(b), 64)] }
