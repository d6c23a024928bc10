package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/backup"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// restoreTarget is a hub in the making. Until the hub is complete, nodes refuse its data directory
// because of datadir.RestoringFile, and its Kafka topics because of the setting "restoring".
type restoreTarget struct {
	dir    string         // "" with kafka: there is none
	kafka  *config.Config // of the nodes; nil: the log is in the directory
	log    *eventlog.Log  // with kafka
	logger *slog.Logger
	header *backup.Header
	plan   *actors.RestorePlan
}

// prepare makes the directory; key goes into it unless it is nil.
func (t *restoreTarget) prepare(key []byte) error {
	if t.dir == "" {
		return nil
	}
	if err := os.MkdirAll(t.dir, 0o700); err != nil {
		return config.Usagef("restore: %v; choose another directory with --data", err)
	}
	entries, err := os.ReadDir(t.dir)
	if err != nil {
		return config.Usagef("restore: %v; choose another directory with --data", err)
	}
	if _, err := os.Stat(filepath.Join(t.dir, datadir.RestoringFile)); err == nil {
		return config.Usagef("restore: the directory %q is not empty, because another restore is in progress or was interrupted; remove the directory and try again", t.dir)
	}
	for _, e := range entries {
		if !datadir.MadeByFileSystem(e.Name()) {
			hint := ""
			if e.Name() == datadir.HistoryDir { // a failed restore ends with the removal of the whole directory
				hint = ", and move the history there after the restore"
			}
			return config.Usagef("restore: the directory %q is not empty; specify an empty or new directory with --data%s", t.dir, hint)
		}
	}
	if err := wholefile.Write(filepath.Join(t.dir, datadir.RestoringFile), nil, 0o600); err != nil || key == nil {
		return err
	}
	return wholefile.Write(filepath.Join(t.dir, datadir.HubKeyFile), key, 0o600)
}

// restore fills the log, and then what the directory has besides.
func (t *restoreTarget) restore(ctx context.Context, in *backup.Reader, key []byte) error {
	fill := t.fillOwnLog
	if t.kafka != nil {
		if err := t.openKafka(ctx); err != nil {
			return err
		}
		defer t.log.Close()
		fill = t.fillKafka
	}
	if err := t.prepare(key); err != nil {
		return err
	}
	err := fill(ctx, in)
	if t.dir == "" {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w; the restore is incomplete, so remove the directory %q before you try again", err, t.dir)
	}
	if err := wholefile.Write(filepath.Join(t.dir, datadir.HubIDFile), []byte(t.header.HubID+"\n"), 0o600); err != nil {
		return err
	}
	// The topics were created with this retention, which the node's own may then shorten.
	if err := hub.NoteRetention(t.dir, t.config().Log.Retention); err != nil {
		return err
	}
	if err := wholefile.Write(filepath.Join(t.dir, datadir.FormatFile), []byte(strconv.Itoa(datadir.Format)+"\n"), 0o600); err != nil {
		return err
	}
	return os.Remove(filepath.Join(t.dir, datadir.RestoringFile))
}

// config returns the configuration that the hub's topics are created for.
func (t *restoreTarget) config() *config.Config {
	if t.kafka != nil {
		return t.kafka
	}
	return config.Default()
}

// fill writes the backup into a log.
func (t *restoreTarget) fill(ctx context.Context, in *backup.Reader, o actors.RestoreOptions) error {
	o.File = func(name string, value []byte) error { return t.file(t.header, name, value) }
	o.Topics, o.Now, o.Plan = hub.TopicOptions(t.config()), time.Now(), t.plan
	if err := actors.Restore(ctx, in, o); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// fillOwnLog starts a log in the directory and fills it.
func (t *restoreTarget) fillOwnLog(ctx context.Context, in *backup.Reader) (err error) {
	server, err := logserver.Start(ctx, logserver.Options{
		Dir: filepath.Join(t.dir, "log"), Listen: "127.0.0.1:0", SyncWrites: true,
		Reserved: hub.EmbeddedAccess(t.header.Hub),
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
	return t.fill(ctx, in, actors.RestoreOptions{Log: log, Begin: server.Begin})
}

// fillKafka fills a log that nodes share, or leaves it as it was.
func (t *restoreTarget) fillKafka(ctx context.Context, in *backup.Reader) error {
	if err := t.fill(ctx, in, actors.RestoreOptions{Log: t.log}); err != nil {
		return errors.Join(err, t.removeTopics(ctx))
	}
	return nil
}

// file writes a file of the backup. The name is checked here, too: the backup is
// read a second time, and may be another one by then.
func (t *restoreTarget) file(h *backup.Header, name string, value []byte) error {
	if err := checkBackupFile(h, name); err != nil {
		return err
	}
	if t.dir == "" {
		return errors.New("the backup file changed during the restore and now contains the hub key or TLS files; restore it again with --data")
	}
	to := filepath.Join(t.dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return wholefile.Write(to, value, 0o600)
}
