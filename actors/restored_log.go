package actors

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// continueOffsets has the log count the offsets of the device log and of the events from where
// the settings of a restored hub say.
//
// Stores in the data directory that are of another log of the hub, as when
// its first node moves to a Kafka with it, are removed: what is in them is in the log, and
// their positions mean nothing there.
func (n *Node) continueOffsets() error {
	first, err := n.settings.Offset(settings.FirstOffset)
	if err != nil {
		return err
	}
	if first > 0 {
		n.log.Continue(n.topics.DeviceLog, first)
	}
	firstEvent, err := n.settings.Offset(settings.FirstEventOffset)
	if err != nil {
		return err
	}
	if firstEvent > 0 {
		n.log.Continue(n.topics.Events, firstEvent)
	}
	file, text := filepath.Join(n.options.Data, "first-offset"), ""
	if first > 0 {
		text = strconv.FormatInt(first, 10)
	}
	of, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read the saved start offset of the event log from the data directory: %w", err)
	}
	if string(of) == text {
		return nil
	}
	if err := os.RemoveAll(n.options.coresDir()); err != nil {
		return fmt.Errorf("cannot delete outdated local state that was built from a different log: %w", err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return fmt.Errorf("cannot save the log's first offset in the data directory: %w", err)
	}
	return nil
}

// CheckRestored refuses a log that holds a part of a backup.
func CheckRestored(s *settings.Settings, hub string) error {
	if s.Get(settings.Restoring) == nil {
		return nil
	}
	return fmt.Errorf("%w: a restore of hub %q is in progress or was interrupted; wait for it to finish, or restore again after you delete %s",
		settings.ErrRestoring, hub, TopicsToDelete(hub))
}

// TopicsToDelete tells an operator which topics to delete before a restore. The topics of sinks must
// stay: without its positions, a file sink would write all rows of a remaining result topic again.
func TopicsToDelete(hub string) string {
	return fmt.Sprintf("the topics whose names start with %q, except for %s and %s",
		hub+".", eventlog.SinkFilesTopic(hub).Name, eventlog.SinkAlertsTopic(hub).Name)
}
