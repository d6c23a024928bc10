package faults

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/gateways/forwarded"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Fault is a guarantee that a node breaks on purpose: a checker is trusted only
// after it has caught each (design 9). A node is given parts that break it, and knows
// nothing of that.
type Fault string

// The faults. The empty one is none.
const (
	Ack    Fault = "ack"    // messages and reported patches are acknowledged before the log has them
	Fence  Fault = "fence"  // every process has transactional ids of its own, so nobody is fenced
	Commit Fault = "commit" // outputs are committed in a transaction before that of their checkpoint
	Notice Fault = "notice" // clients are told of each change of desired properties twice
)

// Parse checks a name; empty is no fault.
func Parse(name string) (Fault, error) {
	all := []Fault{Ack, Fence, Commit, Notice, Route, Cut, Standby, Shuffle, Position, File, Action, WebhookID, EdgeRepeat,
		HistoryLose, HistoryRepeat, Latest, AlarmState, AlarmRepeat, MQTTAck, MQTTSession, MQTTRetain, MQTTWill,
		CertificateLockout, CertificateAccept, CertificateLinger, ActorState, Snapshot, Repair}
	if f := Fault(name); name == "" || slices.Contains(all, f) {
		return f, nil
	}
	return "", fmt.Errorf("cannot inject the unknown test fault %q; use one of %v", name, all)
}

// Plant gives a node the parts that break the guarantee.
func (f Fault) Plant(o *hub.Options, added *features.Options) {
	switch f {
	case Ack, Notice:
		o.Devices = func(h ingest.Hub) ingest.Hub { return faultyHub{h, f} }
	case Fence, Commit, Standby, Shuffle, Latest, ActorState, Snapshot, Repair:
		o.NewTerm = f.newTerm
	case Position, File, Action, WebhookID:
		added.Sink = f.breakSink
	case EdgeRepeat:
		added.Batches = func(n forwarded.Node) forwarded.Node { return neverAsks{n} }
	case AlarmState, AlarmRepeat:
		added.Alarms = f.breakAlarms
	case MQTTAck, MQTTSession, MQTTRetain, MQTTWill:
		added.MQTT = func(b bus.Broker) bus.Broker { return faultyBroker{b, f} }
	case CertificateLockout:
		shared := filepath.Join(filepath.Dir(o.Config.Data), "first-certificates") // in the test's directory
		o.Devices = func(h ingest.Hub) ingest.Hub { return firstCertificateHub{h, shared} }
	case CertificateAccept, CertificateLinger:
		o.Devices = func(h ingest.Hub) ingest.Hub { return &carelessHub{Hub: h, fault: f} }
	case Route:
		o.Peers = func(p actors.Peers) actors.Peers { return repeating{p} }
	case Cut:
		o.Peers = func(p actors.Peers) actors.Peers { return &neverCut{Peers: p} }
	}
}

const (
	// faultDelay is for how long Ack keeps what it has acknowledged to itself.
	faultDelay = 100 * time.Millisecond
	// faultGap lies between the two transactions of Commit.
	faultGap = 50 * time.Millisecond
	// faultTimeout keeps what a killed process left open from holding up
	// readers long, since with Fence nobody aborts it.
	faultTimeout = 2 * time.Second
)

func (f Fault) newTerm(ctx context.Context, log *eventlog.Log, core string, o eventlog.TermOptions) (host.Producer, error) {
	if f == Fence {
		own := make([]byte, 4)
		rand.Read(own)
		core, o.Timeout = core+"."+hex.EncodeToString(own), faultTimeout
	}
	t, err := log.NewTerm(ctx, core, o)
	switch {
	case err != nil:
		return nil, err
	case f == Commit:
		return twiceCommitted{t}, nil
	case f == Standby:
		return &forgetful{Producer: t}, nil
	case f == Shuffle:
		return hasty{t}, nil
	case f == ActorState:
		return stateless{t}, nil
	case f == Snapshot:
		return staleSnapshots{t}, nil
	case f == Repair:
		return unmarked{t}, nil
	case f == Latest:
		return allSaved{t}, nil
	}
	return t, nil
}

// twiceCommitted commits rows first, and what says that they are committed later.
type twiceCommitted struct{ *eventlog.Term }

func (t twiceCommitted) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	var books []eventlog.Row // the journal and the checkpoint, which come last
	rowsOf := func(part []eventlog.Row) []eventlog.Row {
		if end := firstBook(part); end < len(part) {
			part, books = part[:end], part[end:]
		}
		return part
	}
	if rows := rowsOf(next()); len(rows) > 0 {
		err := t.Term.CommitParts(ctx, func() []eventlog.Row {
			part := rows
			if rows = nil; books == nil {
				rows = rowsOf(next())
			}
			return part
		})
		if err != nil {
			return err
		}
		pause.For(ctx, faultGap)
	}
	return t.Term.CommitParts(ctx, func() []eventlog.Row {
		part := books
		books = nil
		return part
	})
}

// firstBook returns where in a part of a commit the records begin that say what the commit
// holds, the journal and the checkpoint: they come last.
func firstBook(part []eventlog.Row) int {
	i := slices.IndexFunc(part, func(r eventlog.Row) bool {
		return strings.HasSuffix(r.Topic, "."+eventlog.TopicJournal) || strings.HasSuffix(r.Topic, "."+eventlog.TopicCheckpoints)
	})
	if i < 0 {
		return len(part)
	}
	return i
}

// faultyHub admits devices to links and sessions that break a guarantee.
type faultyHub struct {
	ingest.Hub
	fault Fault
}

func (h faultyHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if h.fault == Notice {
		return h.Hub.Connect(ctx, c, twiceTold{s})
	}
	l, err := h.Hub.Connect(ctx, c, s)
	if err != nil {
		return nil, err
	}
	return &hastyLink{Link: l}, nil
}

type twiceTold struct{ ingest.Session }

func (s twiceTold) DesiredChanged(version int64, patch []byte) {
	s.Session.DesiredChanged(version, patch)
	s.Session.DesiredChanged(version, patch)
}

// hastyLink acknowledges what it hands on a moment later, in order. Its methods are
// called by the goroutine of the connection.
type hastyLink struct {
	ingest.Link
	delayed
}

// delayed calls functions after faultDelay, in order.
type delayed struct {
	last chan struct{} // closed when all has been handed on; nil: there was nothing
}

func (l *delayed) later(do func()) {
	before, done := l.last, make(chan struct{})
	l.last = done
	time.AfterFunc(faultDelay, func() {
		defer close(done)
		if before != nil {
			<-before
		}
		do()
	})
}

func (l *hastyLink) Publish(m ingest.Message, done func(error)) {
	l.later(func() { l.Link.Publish(m, func(error) {}) })
	done(nil)
}

// PatchReported answers with the version that the patch should get.
func (l *hastyLink) PatchReported(patch []byte, ifVersion int64, done func(version int64, err error)) {
	l.Link.Twin(func(body []byte, err error) {
		var twin struct {
			Reported struct {
				Version int64 `json:"$version"`
			} `json:"reported"`
		}
		if err == nil {
			err = json.Unmarshal(body, &twin)
		}
		done(twin.Reported.Version+1, err)
	})
	l.later(func() { l.Link.PatchReported(patch, ifVersion, func(int64, error) {}) })
}

func (l *hastyLink) Close(r ingest.Reason, will *ingest.Message) {
	if l.last != nil {
		<-l.last
	}
	l.Link.Close(r, will)
}
