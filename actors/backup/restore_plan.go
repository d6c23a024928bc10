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
	positions   map[string]*position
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
		return nil, errNoSettings
	}

	h := &o.Verified.Header
	p := &RestorePlan{
		Partitions: o.Partitions,
		Work:       devices.RestoredWork{Hold: o.Hold, Now: o.Now},
		positions:  map[string]*position{},
		verified:   o.Verified,
		actors:     newActorPlan(h, o.Partitions),
		owned:      o.OwnedTopics,
	}
	if h.TopicSettings == nil {
		p.Warnings = append(p.Warnings, `the backup has no topic settings, so topics that are created again get the default retention; check them with "gemello topic list"`)
	}

	readAll := func(visit func(*backupfile.Entry) error) error {
		in, err := o.Open()
		if err != nil {
			return err
		}
		return p.read(ctx, in, visit)
	}

	// Another partition count takes an extra reading, because how a record moves can depend on later records.
	if h.Partitions != o.Partitions {
		partitionOf := func(key string) int32 { return eventlog.Partition([]byte(key), o.Partitions) }
		p.repartition = devices.NewRepartition(h.Partitions, o.Partitions, partitionOf)
		if err := readAll(p.surveyEntry); err != nil {
			return nil, err
		}
	}

	if err := readAll(p.checkEntry); err != nil {
		return nil, err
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

// surveyEntry prepares a change of the partition count, and refuses an entry that cannot be moved.
func (p *RestorePlan) surveyEntry(e *backupfile.Entry) error {
	switch e.Kind {
	case backupfile.KindState:
		return cannotMove(e, p.repartition.Survey(stateRecordOf(e)))
	case backupfile.KindSetting:
		return settings.CheckRepartition(e.Key)
	}
	return nil
}

// checkEntry adds an entry to the plan, or returns why the entry cannot be restored.
func (p *RestorePlan) checkEntry(e *backupfile.Entry) error {
	if _, ok := p.formerTwinKey(e); ok {
		p.formerTwins = true
		return nil
	}

	switch e.Kind {
	case backupfile.KindState:
		return p.checkDeviceState(e)
	case backupfile.KindSetting:
		if err := p.notePipeline(e); err != nil {
			return err
		}
		return p.actors.check(e)
	case backupfile.KindActor:
		return p.actors.check(e)
	case backupfile.KindFile: // only the caller knows the files of a data directory
		return nil
	default:
		return p.checkOwned(e)
	}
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

// OwnedTopics returns the names of the topics of features and pipelines that must not exist before the restore,
// because the restored hub would inherit the records of an earlier hub.
func (p *RestorePlan) OwnedTopics() (names []string) {
	for _, t := range p.owned {
		ownerHasRecords := slices.ContainsFunc(p.filled, func(other *OwnedTopic) bool { return other.Owner == t.Owner })
		if t.OwnClaim != nil || ownerHasRecords {
			names = append(names, t.Name)
		}
	}

	own := eventlog.NamesOf(p.verified.Header.Hub)
	if len(p.pipelines) > 0 { // they would merge the partial results of the earlier hub again
		names = append(names, own.Shuffles[:]...)
	}
	if p.formerTwins {
		names = append(names, own.TwinHistory)
	}
	return append(names, p.actors.reserved()...)
}

// Summary counts the entries of the backup.
func (p *RestorePlan) Summary() backupfile.Summary { return p.verified.Summary() }
