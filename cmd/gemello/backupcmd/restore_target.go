package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// RestoreTarget is a hub in the making. Until the hub is complete, nodes refuse its data directory
// because of datadir.RestoringFile, and its Kafka topics because of the setting "restoring".
type RestoreTarget struct {
	Dir     string          // "" with kafka: there is none
	Kafka   *config.Config  // of the nodes; nil: the log is in the directory
	log     *eventlog.Log   // with kafka
	Network sockets.Network // leads to Kafka; nil: the machine's
	Logger  *slog.Logger
	Header  *backupfile.Header
	Plan    *backup.RestorePlan

	replacement *keyReplacement // nil if the hub keeps its key
}

// Prepare makes the directory; key goes into it unless it is nil.
func (t *RestoreTarget) Prepare(key []byte) error {
	if t.Dir == "" {
		return nil
	}
	if err := os.MkdirAll(t.Dir, 0o700); err != nil {
		return config.Usagef("restore: %v; choose another directory with --data", err)
	}
	entries, err := os.ReadDir(t.Dir)
	if err != nil {
		return config.Usagef("restore: %v; choose another directory with --data", err)
	}
	if _, err := os.Stat(filepath.Join(t.Dir, datadir.RestoringFile)); err == nil {
		return config.Usagef("restore: the directory %q is not empty, because another restore is in progress or was interrupted; remove the directory and try again", t.Dir)
	}
	for _, e := range entries {
		if !datadir.MadeByFileSystem(e.Name()) {
			hint := ""
			if e.Name() == datadir.HistoryDir { // a failed restore ends with the removal of the whole directory
				hint = ", and move the history there after the restore"
			}
			return config.Usagef("restore: the directory %q is not empty; specify an empty or new directory with --data%s", t.Dir, hint)
		}
	}
	if err := wholefile.Write(filepath.Join(t.Dir, datadir.RestoringFile), nil, 0o600); err != nil || key == nil {
		return err
	}
	return wholefile.Write(filepath.Join(t.Dir, datadir.HubKeyFile), key, 0o600)
}

// Restore fills the log, and then what the directory has besides.
func (t *RestoreTarget) Restore(ctx context.Context, in *backupfile.Reader, key []byte) error {
	fill := t.fillOwnLog
	if t.Kafka != nil {
		if err := t.openKafka(ctx); err != nil {
			return err
		}
		defer t.log.Close()
		fill = t.fillKafka
	}
	if err := t.Prepare(key); err != nil {
		return err
	}
	err := fill(ctx, in)
	if t.Dir == "" {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w; the restore is incomplete, so remove the directory %q before you try again", err, t.Dir)
	}
	if err := wholefile.Write(filepath.Join(t.Dir, datadir.HubIDFile), []byte(t.Header.HubID+"\n"), 0o600); err != nil {
		return err
	}
	// The topics were created with this retention, which the node's own may then shorten.
	if err := hub.NoteRetention(t.Dir, t.config().Log.Retention); err != nil {
		return err
	}
	return t.complete()
}

// complete lets nodes use the directory.
func (t *RestoreTarget) complete() error {
	if err := wholefile.Write(filepath.Join(t.Dir, datadir.FormatFile), []byte(strconv.Itoa(datadir.Format)+"\n"), 0o600); err != nil {
		return err
	}
	return os.Remove(filepath.Join(t.Dir, datadir.RestoringFile))
}

// config returns the configuration that the hub's topics are created for.
func (t *RestoreTarget) config() *config.Config {
	if t.Kafka != nil {
		return t.Kafka
	}
	return config.Default()
}

// Fill writes the backup into a log.
func (t *RestoreTarget) Fill(ctx context.Context, in *backupfile.Reader, o backup.RestoreOptions) error {
	o.File = func(name string, value []byte) error { return t.WriteFile(t.Header, name, value) }
	o.Topics, o.Now, o.Plan = hub.TopicOptions(t.config()), time.Now(), t.Plan
	err := backup.Restore(ctx, in, o)
	if err == nil && t.replacement != nil {
		err = t.replacement.apply(ctx, o.Log, t.Header.Hub)
	}
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// fillOwnLog starts a log in the directory and fills it.
func (t *RestoreTarget) fillOwnLog(ctx context.Context, in *backupfile.Reader) error {
	return t.withOwnLog(ctx, t.Header.Hub, func(server logserver.Server, log *eventlog.Log) error {
		return t.Fill(ctx, in, backup.RestoreOptions{Log: log, Begin: server.Begin})
	})
}

// withOwnLog runs the log in the directory during a call.
func (t *RestoreTarget) withOwnLog(ctx context.Context, hubName string, use func(logserver.Server, *eventlog.Log) error) (err error) {
	server, err := logserver.Start(ctx, logserver.Options{
		Dir: filepath.Join(t.Dir, datadir.LogDir), Listener: logserver.NoSocket(), SyncWrites: true,
		Reserved: hub.EmbeddedAccess(hubName),
		// Only a node knows the retention, and what its pipelines still need.
		Floor: func(string, int32) (int64, bool) { return 0, true },
	})
	if err != nil {
		return err
	}
	defer func() {
		if e := server.Close(); err == nil {
			err = e
		}
	}()
	log, err := eventlog.Open(ctx, eventlog.Options{Server: server, ClientID: "gemello-restore"})
	if err != nil {
		return err
	}
	defer log.Close()
	return use(server, log)
}

// fillKafka fills a log that nodes share, or leaves it as it was.
func (t *RestoreTarget) fillKafka(ctx context.Context, in *backupfile.Reader) error {
	if err := t.Fill(ctx, in, backup.RestoreOptions{Log: t.log}); err != nil {
		return errors.Join(err, t.removeTopics(ctx))
	}
	return nil
}

// WriteFile writes a file of the backup. The name is checked here, too: the backup is
// read a second time, and may be another one by then.
func (t *RestoreTarget) WriteFile(h *backupfile.Header, name string, value []byte) error {
	if err := checkBackupFile(h, name); err != nil {
		return err
	}
	if t.Dir == "" {
		return errors.New("the backup file changed during the restore and now contains the hub key or TLS files; restore it again with --data")
	}
	to := filepath.Join(t.Dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return wholefile.Write(to, value, 0o600)
}
