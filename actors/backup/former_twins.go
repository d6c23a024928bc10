package backup

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// backupFormerTwins writes what repairs need of the twin history to find the values at some paths.
func (o *Options) backupFormerTwins(ctx context.Context, out *backupfile.Writer, paths [][]string) error {
	if len(paths) == 0 {
		return nil
	}
	paths = append(paths, []string{"tags"}) // tags rarely change, and a corrected query may read others
	for p := range o.Partitions {
		err := o.Twins.FormerTwins(ctx, p, paths, func(key, value []byte) error {
			return out.Add(&backupfile.Entry{Kind: backupfile.KindTopic, Key: o.Topics.TwinHistory + "/" + string(key), Value: value})
		})
		if err != nil {
			return fmt.Errorf("cannot back up the twin history: %w", err)
		}
	}
	return nil
}

// formerTwinKey returns the key of an entry that backupFormerTwins has made, and reports false for other entries.
func (p *RestorePlan) formerTwinKey(e *backupfile.Entry) (string, bool) {
	if e.Kind != backupfile.KindTopic {
		return "", false
	}
	return strings.CutPrefix(e.Key, eventlog.HubTopic(p.verified.Header.Hub, eventlog.TopicTwinHistory)+"/")
}
