package backup

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// ResumeOptions describe the copy of a log that an exact backup has given back. All fields but Hold are required.
type ResumeOptions struct {
	// Server runs the copy, and Log is its only client.
	Server logserver.Server
	Log    *eventlog.Log

	Hub        string
	Partitions int32
	// OwnedTopics are the topics of all features.
	OwnedTopics []OwnedTopic

	BackedUp, Now time.Time
	Hold          bool // see devices.RestoredWork
}

// Resume prepares the copy of a log for a node, and returns the work that acts on devices, or that was held back.
//
// A node would recover from the copy as from a crash. But the lost hub has gone on after the backup, and others
// remember what it gave them. So Resume records that one loss:
//
//  1. It aborts the open transactions, and forgets all producers.
//  2. It leaves a gap in each topic whose offsets others see; see package offsetgap. The gap has the times of the loss,
//     from which nodes label rows as incomplete, and tell queries what is missing.
//  3. It gives the twins new ETags and the events new sequence numbers, and holds back work (exact_devices.go).
//  4. It gives the pipelines newer versions, and notes their doubts (exact_pipelines.go).
//
// An interrupted call leaves a log that must be thrown away.
func Resume(ctx context.Context, o ResumeOptions) (*devices.RestoredWork, error) {
	r := &resumer{
		ResumeOptions: o,
		topics:        eventlog.NamesOf(o.Hub),
		out:           logWriter{log: o.Log, hub: o.Hub, noteProgress: func() {}},
		work:          devices.RestoredWork{Hold: o.Hold, Now: o.Now, SameLog: true},
	}
	defer r.out.close()

	if err := r.leaveGaps(ctx); err != nil {
		return nil, err
	}
	if err := r.out.open(); err != nil {
		return nil, err
	}

	for p := range r.Partitions {
		if err := r.resumeDevices(ctx, p); err != nil {
			return nil, fmt.Errorf("cannot restore the devices of partition %d: %w", p, err)
		}
	}
	return &r.work, r.resumeSettings(ctx)
}

// resumer is the state of one call of [Resume].
type resumer struct {
	ResumeOptions
	topics eventlog.TopicNames
	first  int64 // the offset of the next record in each partition with a gap
	out    logWriter
	work   devices.RestoredWork
}

// leaveGaps makes steps 1 and 2.
func (r *resumer) leaveGaps(ctx context.Context) error {
	topics := slices.DeleteFunc(r.Server.Topics(), func(t logserver.Topic) bool { return !r.showsOffsets(t.Name) })
	for _, t := range topics {
		ranges, err := r.Log.Offsets(ctx, t.Name)
		if err != nil {
			return err
		}
		for _, has := range ranges {
			r.first = max(r.first, device.RestoredFrom(r.Now, r.BackedUp, has.High))
		}
	}

	if err := r.Server.ForgetProducers(ctx, r.first); err != nil {
		return err
	}

	gap := offsetgap.Gap{To: r.first, BackedUp: r.BackedUp.UnixMilli(), Restored: r.lostUntil().UnixMilli()}
	for _, t := range topics {
		for p := range t.Partitions {
			if err := r.Server.Skip(ctx, t.Name, p, gap); err != nil {
				return err
			}
		}
	}
	return nil
}

// lostUntil returns the end of the loss, which is after the backup even if this machine's clock is behind.
func (r *resumer) lostUntil() time.Time {
	return slices.MaxFunc([]time.Time{r.Now, r.BackedUp.Add(time.Millisecond)}, time.Time.Compare)
}

// showsOffsets reports whether anybody outside the log can have kept an offset of a topic. The offsets of the device
// log are in ETags, and those of a webhook's topic are in the IDs of its requests.
func (r *resumer) showsOffsets(topic string) bool {
	if topic == r.topics.DeviceLog || strings.HasPrefix(topic, eventlog.WebhookPrefix(r.Hub)) {
		return true
	}

	specs := eventlog.AllHubTopics(r.Hub, 1, eventlog.HubTopicOptions{})
	for _, owned := range r.OwnedTopics {
		specs = append(specs, owned.TopicSpec)
	}
	isInternal := slices.ContainsFunc(specs, func(s eventlog.TopicSpec) bool { return s.Name == topic && s.Internal })
	return !isInternal && !eventlog.IsActorState(r.Hub, topic)
}

// resumeSettings makes step 4, and stores the hold and an audit record.
func (r *resumer) resumeSettings(ctx context.Context) error {
	stored, err := settings.Open(ctx, r.Log, r.topics.Settings)
	if err != nil {
		return err
	}

	entries, err := resumedPipelines(stored, r.BackedUp, r.lostUntil())
	if err != nil {
		return err
	}
	entries = append(entries, settings.RestoredAtEntry(r.lostUntil()))
	if r.Hold {
		entries = append(entries, settings.Entry{Key: settings.HeldBelow, Value: strconv.AppendInt(nil, r.first, 10)})
	}

	audited := device.SettingChange{Setting: "backups", Action: "restore", Object: "backups/" + timeText(r.BackedUp), Audit: device.Audit{Actor: "restore"}}
	record, err := registry.SettingRecord(r.topics.DeviceLog, audited)
	if err != nil {
		return err
	}
	r.out.append(ctx, record)

	for _, e := range entries {
		r.out.add(r.topics.Settings, 0, e.Key, e.Value)
	}
	return r.out.flush(ctx)
}
