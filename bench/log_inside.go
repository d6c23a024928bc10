package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

// inside measures one record alone from the process that the log runs in, as
// gemello serve has it: over a socket as much time goes by before the log has the
// record and the client its answer.
func (t *logTarget) inside(ctx context.Context, o *LogOptions, out io.Writer) (err error) {
	dir := filepath.Join(t.dir, strings.ReplaceAll(t.name, "/", "-")+"-inside")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	bo := logserver.Options{Dir: dir, Listen: "127.0.0.1:0", SyncWrites: true}
	if t.syncDelay > 0 {
		bo.FS = logserver.SlowDisk(t.syncDelay)
	}
	server, err := logserver.Start(ctx, bo)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	log, err := eventlog.Open(ctx, eventlog.Options{Server: server})
	if err != nil {
		return err
	}
	defer log.Close()
	load := t.load(o, out)
	load.log = log
	if err := load.single(ctx, aloneInside); err != nil {
		return fmt.Errorf("cannot measure single-record writes made directly to the log, without the network: %w", err)
	}
	return nil
}
