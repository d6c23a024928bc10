package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// writeFormerTwins writes the part of the twin history that repairs need for the twin columns of pipelines.
func (t *taker) writeFormerTwins(ctx context.Context, out *backupfile.Writer) error {
	if len(t.twinPaths) == 0 {
		return nil
	}

	// Tags rarely change, and a corrected query may read other tags.
	paths := append(slices.Clone(t.twinPaths), []string{"tags"})

	for p := range t.Partitions {
		err := t.Twins.FormerTwins(ctx, p, paths, func(key, value []byte) error {
			if erased, err := t.erasures.coversFormerTwin(key, value); erased || err != nil {
				return err
			}
			return out.Add(&backupfile.Entry{Kind: backupfile.KindTopic, Key: t.topics.TwinHistory + "/" + string(key), Value: value})
		})
		if err != nil {
			return fmt.Errorf("cannot back up the twin history: %w", err)
		}
	}
	return nil
}

// formerTwinKey returns the key of a former twin in the twin history. It reports false for other entries.
func (p *RestorePlan) formerTwinKey(e *backupfile.Entry) (string, bool) {
	if e.Kind != backupfile.KindTopic {
		return "", false
	}
	return strings.CutPrefix(e.Key, eventlog.HubTopic(p.verified.Header.Hub, eventlog.TopicTwinHistory)+"/")
}

// restoreFormerTwin writes a former twin to the partition of its device.
func (r *restorer) restoreFormerTwin(ctx context.Context, key string, value []byte) error {
	p := eventlog.Partition([]byte(device.ParseKey(key).Device), r.Plan.Partitions)
	return r.out.write(ctx, r.topics.TwinHistory, p, key, value)
}
