package firmware

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/device/campaign"
)

// rig is a cache whose hub serves each download path as the content of an image.
type rig struct {
	*Cache
	t     *testing.T
	free  atomic.Int64
	first io.ReadCloser // if set, the body of the first response

	logMu sync.Mutex
	log   []string // the content that each fetch has asked for
}

func newRig(t *testing.T, dir string, limit int64) *rig {
	r := &rig{t: t}
	r.free.Store(-1)
	r.Cache = New(Options{Dir: dir, Limit: limit, Fetch: r.serve, Free: r.free.Load, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { r.Run(t.Context()) }) // the context has ended, so Run only cleans up
	return r
}

func (r *rig) serve(_ context.Context, path string, offset int64) (io.ReadCloser, error) {
	r.logMu.Lock()
	defer r.logMu.Unlock()
	if r.log = append(r.log, path[offset:]); len(r.log) == 1 && r.first != nil {
		return r.first, nil
	}
	return io.NopCloser(strings.NewReader(path[offset:])), nil
}

func digestOf(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func (r *rig) open(content string) io.ReadCloser {
	image, err := r.Open(r.t.Context(), campaign.Image{Size: int64(len(content)), SHA256: digestOf(content)}, content)
	if err != nil {
		r.t.Fatal(err)
	}
	return image
}

func (r *rig) read(image io.Reader, want string) {
	r.t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(image, got); err != nil || string(got) != want {
		r.t.Errorf("read %q and %v, want %q", got, err, want)
	}
}

func (r *rig) download(contents ...string) {
	r.t.Helper()
	for _, content := range contents {
		image := r.open(content)
		r.read(image, content)
		image.Close()
	}
}

func (r *rig) want(fetched string, files int) {
	r.t.Helper()
	r.fetches.Wait()
	names, _ := os.ReadDir(r.o.Dir)
	if got := strings.Join(r.log, " "); got != fetched || len(names) != files {
		r.t.Errorf("fetched %q and kept %d files, want %q and %d", got, len(names), fetched, files)
	}
}

func TestStatus(t *testing.T) {
	r := newRig(t, t.TempDir(), 6)
	r.download("abc", "de", "too large")
	if got, want := r.Status(), (Status{Images: 2, Bytes: 5, LimitBytes: 6, PassedThrough: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestReadersFollowOneFetch(t *testing.T) {
	r := newRig(t, t.TempDir(), 10)
	body, hub := io.Pipe()
	r.first = body
	var begun, all sync.WaitGroup
	for range 10 {
		image := r.open("abcdef")
		begun.Add(1)
		all.Go(func() {
			r.read(image, "abc")
			begun.Done()
			r.read(image, "def")
		})
	}
	fmt.Fprint(hub, "abc")
	begun.Wait()
	fmt.Fprint(hub, "def")
	all.Wait()
	r.want("abcdef", 1)
}

func TestAFailedFetchCompletesNoDownload(t *testing.T) {
	for sent, fetched := range map[string]string{"abcd": "abcdef ef", "abcXef": "abcdef abcdef"} {
		r := newRig(t, t.TempDir(), 10)
		r.first = io.NopCloser(strings.NewReader(sent))
		if got, err := io.ReadAll(r.open("abcdef")); err == nil || errors.Is(err, io.EOF) || len(got) == 6 {
			t.Errorf("%s: read %q and %v", sent, got, err)
		}
		r.download("abcdef")
		r.want(fetched, 1)
	}
}

func TestTheLimitIsKept(t *testing.T) {
	r := newRig(t, t.TempDir(), 4)
	r.download("aa", "bb", "aa", "cc", "aa", "large", "large", "cc")
	r.want("aa bb cc large large", 2)

	r.read(r.open("aa"), "a") // an image in use keeps its room
	r.download("ddd", "aa", "cc")
	r.want("aa bb cc large large ddd", 2)
}

func TestImagesGiveWayToMessages(t *testing.T) {
	r := newRig(t, t.TempDir(), 100)
	r.free.Store(reserve + 4)
	r.download("large")
	image := r.open("abcd")
	r.read(image, "ab")
	r.want("large abcd", 1)

	r.free.Store(reserve - 1)
	r.trim()
	r.read(image, "cd")
	r.want("large abcd cd", 0)
}

func TestFilesAreCheckedAfterARestart(t *testing.T) {
	dir := t.TempDir()
	for content, stored := range map[string]string{"good": "good", "damaged": "damXged", "partial": "par"} {
		if err := os.WriteFile(filepath.Join(dir, digestOf(content)), []byte(stored), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := newRig(t, dir, 100)
	r.download("good", "damaged", "partial")
	r.want("damaged partial", 3)
}

func TestADigestCannotNameAnotherFile(t *testing.T) {
	if _, err := newRig(t, t.TempDir(), 10).Open(t.Context(), campaign.Image{SHA256: "../other"}, ""); err == nil {
		t.Error("the image was opened")
	}
}
