package updates

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/md5"
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	mathrand "math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/features/updates/updateapi"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/persistence/files/store"
	"github.com/gemello/gemello/persistence/logtest"
)

// bench is a catalog whose blobs are stored in dir.
type bench struct {
	*Catalog
	t   *testing.T
	dir string
}

func TestCatalog(t *testing.T) {
	shared := openSettings(t)
	for _, storage := range []string{"own store", "account"} {
		for name, test := range map[string]func(*bench){
			"an image is stored and read in ranges":     (*bench).roundTrip,
			"a refused upload leaves nothing":           (*bench).refusals,
			"a signature is checked":                    (*bench).signatures,
			"concurrent uploads have one winner":        (*bench).concurrentAdds,
			"a damaged file is never served whole":      (*bench).damage,
			"an image in use is not deleted":            (*bench).inUse,
			"a deletion during a repair leaves no file": (*bench).deleteDuringRepair,
		} {
			t.Run(storage+"/"+name, func(t *testing.T) {
				b := &bench{t: t, dir: t.TempDir()}
				f := openFiles(t, files.Options{Store: store.Options{Dir: b.dir, MaxFile: 1 << 20}})
				if storage == "account" {
					f = asAccount(t, f, files.Options{Store: store.Options{MaxFile: 1 << 20}})
				}
				b.Catalog = New(Options{Settings: shared, Files: f})
				defer b.deleteAll()
				test(b)
			})
		}
	}
	t.Run("the stored entry has a fixed form", func(t *testing.T) {
		b := &bench{t: t, dir: t.TempDir()}
		f := openFiles(t, files.Options{Store: store.Options{Dir: b.dir}, HasImages: func() bool { return Count(shared) > 0 }})
		b.Catalog = New(Options{Settings: shared, Files: f, Now: func() time.Time { return time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC) }})
		defer b.deleteAll()
		u := upload("2.0", []byte("abc"))
		u.Signature = []byte{1, 2, 3}
		b.add(u)
		blob := "board/2.0/" + filepath.Base(b.files()[0])
		want := `{"format":1,"name":"board","version":"2.0","fileName":"board.swu","blob":"` + blob + `","size":3,` +
			`"sha256":"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad","sha1":"a9993e364706816aba3e25717850c26c9cd0d89d",` +
			`"md5":"900150983cd24fb0d6963f7d28e17f72","signature":"AQID","added":"2030-01-02T00:00:00Z"}`
		if got := string(shared.Get("update/board/2.0")); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		checkReadOnly(t, f, blob)
	})
	t.Run("a refused upload leaves no blocks in an account", func(t *testing.T) {
		b := &bench{t: t, dir: t.TempDir()}
		b.Catalog = New(Options{Settings: shared, Files: asAccount(t, openFiles(t, files.Options{Store: store.Options{Dir: b.dir}}), files.Options{})})
		u := upload("1", make([]byte, 8<<20+1)) // more than one block
		u.SHA256 = "00"
		b.refuse(u, device.ErrArgument, "SHA-256 of the upload")
	})
	t.Run("a cluster without shared files refuses uploads", func(t *testing.T) {
		f := openFiles(t, files.Options{Store: store.Options{Dir: t.TempDir()}, Cluster: sharing.Options{
			Node: "a", Peers: func() []sharing.Peer { return []sharing.Peer{{Node: "b"}} },
		}})
		_, _, err := New(Options{Settings: shared, Files: f}).Add(t.Context(), upload("1", content(1, 10)), device.Audit{})
		if !errors.Is(err, rest.ErrConflict) || !strings.Contains(err.Error(), sharing.Remedy) {
			t.Errorf("got %v, want a conflict with the remedy", err)
		}
	})
}

func openSettings(t *testing.T) *settings.Settings {
	log, _ := logtest.Start(t, logtest.Options{})
	must(t, log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "hub.settings", Partitions: 1, Compacted: true}))
	s, err := settings.Open(t.Context(), log, "hub.settings")
	must(t, err)
	s.Audit = func(context.Context, ...device.SettingChange) error { return nil }
	reader, err := log.NewReader(eventlog.ReaderOptions{})
	must(t, err)
	ended := make(chan error)
	go func() { ended <- s.Follow(t.Context(), reader) }()
	t.Cleanup(func() { _ = <-ended; reader.Close() })
	return s
}

func openFiles(t *testing.T, o files.Options) *files.Files {
	o.Container, o.Hub, o.HubKey = "uploads", "myhub", []byte("key")
	f, err := files.Open(o)
	must(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}

func accountKey(t *testing.T, f *files.Files) string {
	text, err := f.ConnectionString("hub.test")
	must(t, err)
	return strings.TrimPrefix(strings.Split(text, ";")[2], "AccountKey=")
}

// asAccount returns files that use the blob endpoint of service as their external account.
func asAccount(t *testing.T, service *files.Files, o files.Options) *files.Files {
	server := httptest.NewTLSServer(service)
	t.Cleanup(server.Close)
	defer func(usual http.RoundTripper) { http.DefaultTransport = usual }(http.DefaultTransport)
	http.DefaultTransport = server.Client().Transport // trusts the server
	o.Account, o.AccountKey = server.URL+"/myhub", accountKey(t, service)
	return openFiles(t, o)
}

// checkReadOnly checks that even the account's key allows only reading the images.
func checkReadOnly(t *testing.T, f *files.Files, blob string) {
	key, err := sas.ParseKey("myhub", accountKey(t, f))
	must(t, err)
	for request, want := range map[string]int{
		"GET /" + blob: 200, "PUT /" + blob: 403, "DELETE /" + blob: 403, "PUT /" + blob + "?comp=lease": 403, "DELETE ?restype=container": 403,
	} {
		method, path, _ := strings.Cut(request, " ")
		r, w := httptest.NewRequest(method, "https://hub.test/"+files.ImageContainer+path, nil), httptest.NewRecorder()
		key.Sign(r, time.Now())
		if f.ServeHTTP(w, r); w.Code != want || want == 403 && !strings.Contains(w.Body.String(), "read-only") {
			t.Errorf("%s: %d %s", request, w.Code, w.Body)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func content(seed byte, size int) []byte {
	b := make([]byte, size)
	_, _ = mathrand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return b
}

func upload(version string, b []byte) updateapi.Upload {
	return updateapi.Upload{Name: "board", Version: version, FileName: "board.swu", Size: int64(len(b)), Content: bytes.NewReader(b)}
}

func (b *bench) add(u updateapi.Upload) campaign.Image {
	b.t.Helper()
	image, _, err := b.Add(b.t.Context(), u, device.Audit{})
	must(b.t, err)
	return image
}

// refuse checks that an upload fails and leaves neither a file nor an entry.
func (b *bench) refuse(u updateapi.Upload, want error, text string) {
	b.t.Helper()
	state := func() string {
		images, err := b.List(b.t.Context())
		return fmt.Sprint(b.files(), images, err)
	}
	before := state()
	if _, _, err := b.Add(b.t.Context(), u, device.Audit{}); !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		b.t.Errorf("got %v, want %q with %q", err, want, text)
	}
	if after := state(); after != before {
		b.t.Errorf("%s: the state has changed from %s to %s", text, before, after)
	}
}

// files returns the paths of the blobs and of the store's temporary files.
func (b *bench) files() (paths []string) {
	for _, dir := range []string{files.ImageContainer, ".gemello/parts", ".gemello/blocks"} {
		must(b.t, filepath.WalkDir(filepath.Join(b.dir, dir), func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				paths = append(paths, path)
			}
			return nil
		}))
	}
	return paths
}

func (b *bench) deleteAll() {
	b.o.Using = nil
	images, err := b.List(b.t.Context())
	must(b.t, err)
	for _, i := range images {
		must(b.t, b.Delete(b.t.Context(), i.Name, i.Version, device.Audit{}))
	}
	if left := b.files(); len(left) > 0 {
		b.t.Errorf("files are left after all images were deleted: %v", left)
	}
}

// read returns the bytes of an image from an offset on.
func (b *bench) read(image campaign.Image, from int64) ([]byte, error) {
	r, err := b.Open(b.t.Context(), image)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	_, err = r.Seek(from, io.SeekStart)
	must(b.t, err)
	return io.ReadAll(r)
}

func (b *bench) roundTrip() {
	data := content(1, 300_000)
	u := upload("1.0+a", data)
	u.Size = -1
	image := b.add(u)
	if got, want := fmt.Sprintln(image.Size, image.SHA256, image.SHA1, image.MD5), fmt.Sprintf("300000 %x %x %x\n", sha256.Sum256(data), sha1.Sum(data), md5.Sum(data)); got != want {
		b.t.Errorf("got %s, want %s", got, want)
	}
	for _, from := range []int64{299_999, 1234, 0} {
		clear(b.verifications)
		if got, err := b.read(image, from); err != nil || !bytes.Equal(got, data[from:]) {
			b.t.Errorf("from offset %d: %d bytes, %v", from, len(got), err)
		}
	}
	if again, created, err := b.Add(b.t.Context(), upload("1.0+a", data), device.Audit{}); err != nil || created || !again.Added.Equal(image.Added) || len(b.files()) != 1 {
		b.t.Errorf("adding the same bytes again: created %v, files %v, %v", created, b.files(), err)
	}
}

func (b *bench) refusals() {
	data := content(1, 5000)
	image := b.add(upload("1", data))
	cut := func() io.Reader {
		return io.MultiReader(bytes.NewReader(data[:100]), iotest.ErrReader(io.ErrUnexpectedEOF))
	}
	for _, c := range []struct {
		change func(*updateapi.Upload)
		want   error
		text   string
	}{
		{func(u *updateapi.Upload) { u.Content = cut() }, device.ErrFormat, "interrupted after 100 bytes"},
		{func(u *updateapi.Upload) { u.Content, u.Size = cut(), -1 }, device.ErrFormat, "interrupted after 100 bytes"},
		{func(u *updateapi.Upload) { u.Size++ }, device.ErrFormat, "interrupted after 5000 bytes"},
		{func(u *updateapi.Upload) { u.SHA256 = "00" }, device.ErrArgument, "SHA-256 of the upload"},
		{func(u *updateapi.Upload) { *u = upload("2", nil) }, device.ErrArgument, "is empty"},
		{func(u *updateapi.Upload) { *u = upload("1", content(2, 5000)) }, rest.ErrConflict, "different content"},
		{func(u *updateapi.Upload) { *u = upload("1", data[1:]) }, rest.ErrConflict, "different content"},
		{func(u *updateapi.Upload) { u.Size = 2 << 20 }, device.ErrTooLarge, "files.max_file"},
		{func(u *updateapi.Upload) { u.Content, u.Size = bytes.NewReader(make([]byte, 1<<20+1)), -1 }, device.ErrTooLarge, "files.max_file"},
		{func(u *updateapi.Upload) { u.Name = "a:b" }, device.ErrArgument, "the name"},
		{func(u *updateapi.Upload) { u.Version = ".." }, device.ErrArgument, "the version"},
		{func(u *updateapi.Upload) { u.FileName = "../x" }, device.ErrArgument, "the file name"},
	} {
		u := upload("2", data)
		c.change(&u)
		b.refuse(u, c.want, c.text)
	}
	if got, err := b.read(image, 0); err != nil || !bytes.Equal(got, data) {
		b.t.Errorf("the known version has changed: %v", err)
	}
}

func (b *bench) signatures() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(b.t, err)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	must(b.t, err)
	data := content(1, 5000)
	digest := sha256.Sum256(data)
	signature, err := ecdsa.SignASN1(rand.Reader, key, digest[:])
	must(b.t, err)
	signed := func(version string, data []byte) updateapi.Upload {
		u := upload(version, data)
		u.Signature = signature
		return u
	}
	early, unsigned := b.add(signed("1", data)), b.add(upload("0", data))
	if early.Signer != "" || !bytes.Equal(early.Signature, signature) {
		b.t.Errorf("without signers: %+v", early)
	}
	must(b.t, b.CheckSignature(unsigned))
	b.o.Signers = filepath.Join(b.t.TempDir(), "signers.pem")
	b.refuse(signed("2", data), device.ErrUnavailable, "cannot read updates.signers")
	must(b.t, os.WriteFile(b.o.Signers, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}), 0o600))
	b.refuse(upload("2", data), device.ErrArgument, "needs a signature")
	b.refuse(signed("2", content(2, 5000)), device.ErrArgument, "does not match")
	// A campaign checks the signature again, because these images were added without signers.
	must(b.t, b.CheckSignature(early))
	if err := b.CheckSignature(unsigned); !errors.Is(err, rest.ErrConflict) {
		b.t.Errorf("checking an unsigned image: %v", err)
	}
	for _, version := range []string{"1", "2"} {
		if image := b.add(signed(version, data)); image.Signer != fmt.Sprintf("%x", sha256.Sum256(public)) {
			b.t.Errorf("version %s has the signer %q", version, image.Signer)
		}
	}
}

// onRead is an empty reader that calls a function.
type onRead func()

func (f onRead) Read([]byte) (int, error) { f(); return 0, io.EOF }

func (b *bench) concurrentAdds() {
	const uploads = 6
	var begun, done sync.WaitGroup
	var results [uploads]string
	begun.Add(uploads)
	for i := range uploads {
		done.Go(func() {
			u := upload("1", content(byte(i%2), 5000))
			u.Content = io.MultiReader(onRead(func() { begun.Done(); begun.Wait() }), u.Content)
			_, created, err := b.Add(b.t.Context(), u, device.Audit{})
			results[i] = fmt.Sprintf("created=%v,ok=%v,conflict=%v", created, err == nil, errors.Is(err, rest.ErrConflict))
		})
	}
	done.Wait()
	all := fmt.Sprint(results)
	if strings.Count(all, "created=true") != 1 || strings.Count(all, "ok=true") != 3 || strings.Count(all, "conflict=true") != 3 || len(b.files()) != 1 {
		b.t.Errorf("results %s, files %v", all, b.files())
	}
	image, err := b.Get(b.t.Context(), "board", "1")
	must(b.t, err)
	must(b.t, b.Check(b.t.Context(), image))
}

func (b *bench) damage() {
	data := content(1, 300_000)
	image := b.add(upload("1", data))
	file, changed := b.files()[0], time.Now()
	flip := func() error {
		flipped := bytes.Clone(data)
		flipped[7] ^= 1
		changed = changed.Add(time.Hour) // The file system's clock is too coarse for this test.
		return errors.Join(os.WriteFile(file, flipped, 0o600), os.Chtimes(file, changed, changed))
	}
	for _, c := range []struct {
		name   string
		damage func() error
		from   int64
	}{
		{"a flipped bit", flip, 0},
		{"a flipped bit before the range", flip, 200_000},
		{"a shorter file", func() error { return os.Truncate(file, 1000) }, 0},
		{"no file", func() error { return os.Remove(file) }, 0},
	} {
		must(b.t, c.damage())
		if got, err := b.read(image, c.from); !errors.Is(err, ErrMissing) || c.from+int64(len(got)) == image.Size {
			b.t.Errorf("%s: read %d bytes, %v", c.name, len(got), err)
		}
		clear(b.verifications) // as on a node that has served no download
		if err := b.Check(b.t.Context(), image); !errors.Is(err, ErrMissing) {
			b.t.Errorf("%s: Check returned %v", c.name, err)
		}
		b.add(upload("1", data))
		if got, err := b.read(image, 0); err != nil || !bytes.Equal(got, data) {
			b.t.Errorf("%s: after the repair, read %d bytes, %v", c.name, len(got), err)
		}
	}
}

func (b *bench) inUse() {
	image := b.add(upload("1", content(1, 10)))
	user := "spring"
	b.o.Using = func(context.Context, string, string) (string, error) { return user, nil }
	if err := b.Delete(b.t.Context(), "board", "1", device.Audit{}); !errors.Is(err, rest.ErrConflict) || !strings.Contains(err.Error(), user) {
		b.t.Errorf("deleting an image in use: %v", err)
	}
	must(b.t, b.Check(b.t.Context(), image))
	user = ""
	must(b.t, b.Delete(b.t.Context(), "board", "1", device.Audit{}))
	if err := b.Delete(b.t.Context(), "board", "1", device.Audit{}); !errors.Is(err, device.ErrNoObject) {
		b.t.Errorf("deleting an image twice: %v", err)
	}
	b.add(upload("1", content(2, 10)))
	if _, err := b.read(image, 0); !errors.Is(err, ErrMissing) {
		b.t.Errorf("reading an image whose version now has other bytes: %v", err)
	}
}

func (b *bench) deleteDuringRepair() {
	b.add(upload("1", content(1, 10)))
	u := upload("1", content(1, 10))
	u.Content = io.MultiReader(onRead(func() { must(b.t, b.Delete(b.t.Context(), "board", "1", device.Audit{})) }), u.Content)
	if _, _, err := b.Add(b.t.Context(), u, device.Audit{}); !errors.Is(err, rest.ErrConflict) || len(b.files()) > 0 {
		b.t.Errorf("got %v and the files %v", err, b.files())
	}
}
