package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

var errBackupChanged = errors.New("the backup file changed while it was being read; restore it again")

// RestorePlanOptions say what a backup is to become.
type RestorePlanOptions struct {
	// Verified has read the backup to its end. Every later reading must find the same bytes.
	Verified *backupfile.Reader
	// Open starts another reading of the backup.
	Open       func() (*backupfile.Reader, error)
	Partitions int32 // of the restored hub
	Hold       bool  // see devices.RestoredWork
	Now        time.Time
	// OwnedTopics are the topics of all features.
	OwnedTopics []OwnedTopic
}

// RestorePlan describes the restore of a backup whose records have all been checked. A plan serves
// one call of [Restore].
type RestorePlan struct {
	Partitions int32
	Contents   devices.StateCounts
	Work       devices.RestoredWork
	Change     *devices.RepartitionReport // nil if the partition count stays
	// Warnings say what is lost or repeated, beyond the warnings in the backup's header. [Restore] adds to them.
	Warnings []string

	pipelines   []string // their names
	positions   map[string]*streams.BackupPosition
	positioned  []pipelines.Definition // of the pipelines that have a position
	verified    *backupfile.Reader
	actors      *actorPlan
	owned       []OwnedTopic
	filled      []*OwnedTopic        // those of owned whose records the backup has
	formerTwins bool                 // the backup has records for the twin history
	repartition *devices.Repartition // nil if the partition count stays
}

// PlanRestore checks the contents of a backup and writes nothing. A backup with unfinished work gets a
// plan too, so that the plan can be shown: see [RestorePlan.Refusal].
func PlanRestore(ctx context.Context, o RestorePlanOptions) (*RestorePlan, error) {
	if o.Verified.Summary().Settings == 0 {
		return nil, fmt.Errorf("%w: the backup contains no hub settings", backupfile.ErrCorrupt)
	}
	p := &RestorePlan{Partitions: o.Partitions, Work: devices.RestoredWork{Hold: o.Hold, Now: o.Now}, verified: o.Verified, owned: o.OwnedTopics}
	p.actors = newActorPlan(&o.Verified.Header, o.Partitions)
	p.positions = map[string]*streams.BackupPosition{}
	if o.Verified.Header.TopicSettings == nil {
		p.Warnings = append(p.Warnings, `the backup has no topic settings, so topics that are created again get the default retention; check them with "gemello topic list"`)
	}
	passes := []func(*backupfile.Entry) error{p.check}
	if from := o.Verified.Header.Partitions; from != o.Partitions {
		p.repartition = devices.NewRepartition(from, o.Partitions, func(key string) int32 { return eventlog.Partition([]byte(key), o.Partitions) })
		passes = []func(*backupfile.Entry) error{p.survey, p.check}
	}
	for _, visit := range passes {
		in, err := o.Open()
		if err == nil {
			err = p.read(ctx, in, visit)
		}
		if err != nil {
			return nil, err
		}
	}
	if p.repartition != nil {
		p.Change = p.repartition.Report()
	}
	return p, nil
}

// read visits all entries of the backup, and fails unless they were those that have been verified.
func (p *RestorePlan) read(ctx context.Context, in *backupfile.Reader, visit func(*backupfile.Entry) error) error {
	if in.Header.Partitions != p.verified.Header.Partitions {
		return errBackupChanged
	}
	var partition int32
	for ctx.Err() == nil {
		e, err := in.Next()
		switch {
		case errors.Is(err, io.EOF) && in.SameAs(p.verified):
			return nil
		case errors.Is(err, io.EOF):
			return errBackupChanged
		case err != nil:
			return err
		case e.Kind == backupfile.KindState && e.Partition < partition:
			return fmt.Errorf("%w: the partitions are out of order: the backup lists partition %d after partition %d", backupfile.ErrCorrupt, e.Partition, partition)
		}
		partition = e.Partition
		if err := visit(e); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (p *RestorePlan) survey(e *backupfile.Entry) error {
	if e.Kind == backupfile.KindState {
		return cannotMove(e, p.repartition.Survey(stateRecordOf(e)))
	}
	if e.Kind == backupfile.KindSetting {
		return settings.CheckRepartition(e.Key)
	}
	return nil
}

func (p *RestorePlan) check(e *backupfile.Entry) error {
	if e.Kind == backupfile.KindSetting {
		if err := p.notePipeline(e); err != nil {
			return err
		}
	}
	if e.Kind == backupfile.KindSetting || e.Kind == backupfile.KindFile || e.Kind == backupfile.KindActor {
		return p.actors.Check(e)
	}
	if _, ok := p.formerTwinKey(e); ok {
		p.formerTwins = true
		return nil
	}
	if e.Kind != backupfile.KindState {
		t, _, err := p.topicOf(e)
		if err == nil && !slices.Contains(p.filled, t) {
			p.filled = append(p.filled, t)
		}
		return err
	}
	p.Contents.Add(e.Key)
	if _, _, _, err := devices.Restored(e.Key, e.Value, 0, &p.Work); err != nil {
		return cannotDecode(e, err)
	}
	if p.repartition == nil {
		return nil
	}
	return cannotMove(e, p.repartition.Count(stateRecordOf(e)))
}

// Refusal returns an error if unfinished jobs or campaigns prevent a change of the partition count. Their
// progress consists of cursors and quotas that are true of the old partitions only.
func (p *RestorePlan) Refusal() error {
	if p.Change == nil {
		return nil
	}
	var unfinished []string
	for _, id := range p.Change.UnfinishedJobs {
		unfinished = append(unfinished, fmt.Sprintf("job %q", id))
	}
	for _, id := range p.Change.UnfinishedCampaigns {
		unfinished = append(unfinished, fmt.Sprintf("campaign %q", id))
	}
	if len(unfinished) == 0 {
		return nil
	}
	return fmt.Errorf("cannot change the number of partitions, because the backup has unfinished work: %s; "+
		`let the work finish or use "gemello job cancel" and "gemello campaign cancel", wait for the devices that have already begun, and create a new backup`,
		strings.Join(unfinished, ", "))
}

func stateRecordOf(e *backupfile.Entry) devices.StateRecord {
	return devices.StateRecord{Partition: e.Partition, Key: e.Key, Value: e.Value}
}

func cannotDecode(e *backupfile.Entry, err error) error {
	return fmt.Errorf("%w: cannot decode the backed-up state of %.200q: %w", backupfile.ErrCorrupt, e.Key, err)
}

// cannotMove returns nil if err is nil.
func cannotMove(e *backupfile.Entry, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot move the record %.200q to another partition: %w", e.Key, err)
}

// Summary counts the entries of the backup.
func (p *RestorePlan) Summary() backupfile.Summary { return p.verified.Summary() }
