package backupcmd_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/persistence/backupfile"
)

func TestARestoreGivesUpOnAStalledLog(t *testing.T) {
	t.Parallel()
	_, log := cmdtest.StartSharedLog(t)
	file := filepath.Join("..", "testdata", "released", "8f530b4f.backup")
	in, err := backupfile.NewReader(openBackup(t, file))
	if err != nil {
		t.Fatal(err)
	}
	err = plannedTarget(t, file, 0).Fill(t.Context(), in, backup.RestoreOptions{
		Log: log, StallTimeout: 200 * time.Millisecond,
		Begin: func(ctx context.Context, _ string, _ int32, _ int64) error {
			<-ctx.Done()
			return ctx.Err()
		},
	})
	if !errors.Is(err, backup.ErrRestoreStalled) || errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a stall that does not look like an interruption", err)
	}
}
