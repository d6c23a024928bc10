package spool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
)

const memory = 128 << 10

func rowOf(i int) []byte { return fmt.Append(nil, i, strings.Repeat("x", i%500)) }

func fill(s *Spool, rows int) (err error) {
	for i := 0; i < rows && err == nil; i++ {
		err = s.Add(rowOf(i))
	}
	return s.Finish(err)
}

func drain(t *testing.T, s *Spool, rows int) {
	t.Helper()
	for i := 0; ; i++ {
		row, ok, err := s.Next(nil)
		if !ok {
			if err != nil || i != rows {
				t.Errorf("got %d rows and %v, want %d rows", i, err, rows)
			}
			return
		}
		if !bytes.Equal(row, rowOf(i)) {
			t.Fatalf("row %d is %s", i, row)
		}
	}
}

func TestASpoolTakesOnlyItsShareOfTheDisk(t *testing.T) {
	pool, dir := share.New(share.Options{Bytes: true, Size: 4 << 20, Largest: 1 << 20}), t.TempDir()
	// With a context that has ended, a spool fails where it would wait for its reader.
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	greedy := New(ended, Options{Memory: memory, Dir: dir, Quota: pool.Open(share.User("vera"))})
	if err := fill(greedy, 100_000); !errors.Is(err, context.Canceled) {
		t.Errorf("the greedy spool ends with %v", err)
	}
	if _, ok, err := greedy.Next(nil); ok || !errors.Is(err, context.Canceled) {
		t.Errorf("the reader of a failed query gets %v", err)
	}
	modest := New(ended, Options{Memory: memory, Dir: dir, Quota: pool.Open(share.User("bob"))})
	if err := fill(modest, 3000); err != nil || pool.Held(share.User("bob")) == 0 {
		t.Errorf("the modest spool ends with %v, and has %d bytes on disk", err, pool.Held(share.User("bob")))
	}
	drain(t, modest, 3000)
	greedy.Close()
	modest.Close()
	if files, _ := os.ReadDir(dir); len(files) > 0 || pool.Usage(0).Used > 0 {
		t.Errorf("%d files and %d bytes are left", len(files), pool.Usage(0).Used)
	}
}

func TestAResultCanBeLargerThanTheRoomOnDisk(t *testing.T) {
	s := New(t.Context(), Options{Memory: memory, Dir: t.TempDir(), Quota: Limit(64 << 10)})
	done := make(chan error, 1)
	go func() { done <- fill(s, 20_000) }()
	drain(t, s, 20_000)
	if err := <-done; err != nil {
		t.Error(err)
	}
	s.Close()
}

func TestASpoolThatCannotWaitFailsAtItsLimit(t *testing.T) {
	errFull := errors.New("full")
	for _, c := range []struct {
		size, quota, onDisk int64
		want                error
	}{
		{size: memory},
		{size: memory + 1, want: errFull},
		{size: memory + 100, quota: 100, onDisk: 100},
		{size: memory + 101, quota: 100, want: errFull},
	} {
		s := New(t.Context(), Options{Memory: memory, Dir: t.TempDir(), Quota: Limit(c.quota), Full: errFull})
		content := bytes.Repeat([]byte("abcdefg"), memory)[:c.size]
		for piece := range slices.Chunk(content, 1000) {
			_, _ = s.Write(piece) // Finish must return the error too
		}
		if err := s.Finish(nil); !errors.Is(err, c.want) || s.FileSize() != c.onDisk {
			t.Errorf("%+v: the writer gets %v, with %d bytes on disk", c, err, s.FileSize())
		}
		if got, err := io.ReadAll(s); !errors.Is(err, c.want) || (err == nil && !bytes.Equal(got, content)) {
			t.Errorf("%+v: the reader gets %d bytes and %v", c, len(got), err)
		}
		s.Close()
	}
}

func TestASpoolThatCannotWaitReportsAFullDisk(t *testing.T) {
	full := destination.Disk{KeepFree: 1 << 20, Free: func(string) (int64, bool) { return 1 << 20, true }}
	s := New(t.Context(), Options{Memory: memory, Dir: t.TempDir(), Disk: full, Quota: Limit(1 << 30), Full: errors.New("full")})
	defer s.Close()
	err := fill(s, 3000)
	if _, ok := errors.AsType[*disk.FullError](err); !ok {
		t.Errorf("got %v", err)
	}
}
