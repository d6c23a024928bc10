package actorsim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
)

// restore moves the hub to a new log with fewer partitions. The beats must go on there before any device
// sends, and the counts must go on with the next messages.
func (r *run) restore(ctx context.Context) error {
	file, key := filepath.Join(r.o.Dir, "hub.backup"), r.hub.KeyFile()
	err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		err := r.backUp(ctx, file)
		return simhub.Unavailable(err), err
	})
	if err != nil {
		return fmt.Errorf("cannot back up the test hub: %w", err)
	}
	r.close()
	o := &r.hub.Options
	o.Dir, o.Kafka = filepath.Join(o.Dir, "restored"), nil
	if err := os.Mkdir(o.Dir, 0o700); err != nil {
		return err
	}
	if err := r.openLog(ctx); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, o.Binary, "restore", file, "--kafka", o.Kafka[0], "--key-file", key, "--partitions", fmt.Sprint(restoredPartitions))
	cmd.Env = verify.ProcessOptions(o, "restore").Env
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot restore the test hub: %w: %s", err, bytes.TrimSpace(out))
	}
	fmt.Fprintf(o.Out, "the hub is restored from %d partitions to %d\n", partitions, restoredPartitions)
	r.verdict.Restored = true
	for _, p := range r.pipelines {
		p.ledger.skipBeats() // the test has not read those just before the backup
	}
	if err := r.launch(ctx, restoredPartitions, "--secrets.key_file", key); err != nil {
		return err
	}
	if err := r.awaitBeats(ctx); err != nil {
		return err
	}
	return r.whileSending(ctx, r.read)
}

func (r *run) backUp(ctx context.Context, file string) error {
	resp, err := r.hub.Nodes[0].Admin.Request(ctx, http.MethodGet, "/backup", nil, nil, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	return os.WriteFile(file, content, 0o600)
}
