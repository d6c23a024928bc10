package deployments

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
)

// Keys of the settings.
const (
	filePrefix  = "edge-file/"      // + hash: a storedFile
	chunkPrefix = "edge-file-data/" // + hash + "/" + index: a storedChunk
)

const (
	format     = 1
	chunkBytes = 256 << 10 // fits into a record of the log after encoding
	// batchChunks limits one transaction, which must end within two seconds.
	batchChunks = 4

	// Every node holds the settings in memory.
	maxStoredBytes = 64 << 20
	maxFiles       = 2000
)

type storedFile struct {
	Format   int       `json:"format"`
	Bytes    int       `json:"bytes"`
	Chunks   int       `json:"chunks"`
	Uploaded time.Time `json:"uploaded"`
}

type storedChunk struct {
	Format int    `json:"format"`
	Gzip   []byte `json:"gzip"`
}

var errFull = fmt.Errorf("the hub has no room for more files of edge deployments%.0w", device.ErrArgument)

func chunkKey(hash string, i int) string { return chunkPrefix + hash + "/" + strconv.Itoa(i) }

// PutFile stores a file. If there is no room, it first deletes the files that no deployment names.
func (s *Service) PutFile(ctx context.Context, hash string, content []byte, a device.Audit) error {
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != hash {
		return fmt.Errorf("%w: the SHA-256 of the file is %x, not %.64q; upload the file again", device.ErrArgument, sum, hash)
	}
	var chunks []settings.Entry
	for part := range slices.Chunk(content, chunkBytes) {
		value, err := encodeChunk(part)
		if err != nil {
			return fmt.Errorf("cannot compress the file %s: %w", hash, err)
		}
		chunks = append(chunks, settings.Entry{Key: chunkKey(hash, len(chunks)), Value: value})
	}
	description, err := json.Marshal(storedFile{format, len(content), len(chunks), s.now().UTC()})
	if err != nil {
		return err
	}
	file := settings.Entry{Key: filePrefix + hash, Value: description}
	file.Audit = &device.SettingChange{Setting: file.Key, Action: "put", Object: "edge/files/" + hash, Audit: a}
	if err = s.store(ctx, file, chunks); !errors.Is(err, errFull) {
		return err
	}
	if err := s.deleteUnused(ctx); err != nil {
		return err
	}
	return s.store(ctx, file, chunks)
}

// store writes the description of a file and then its missing chunks, a few in each transaction.
// The description comes first so that deleteUnused finds the chunks of an interrupted upload. It is
// written even if the file exists, because its new time protects the file from deleteUnused.
func (s *Service) store(ctx context.Context, file settings.Entry, chunks []settings.Entry) error {
	for first, done := true, false; !done; first = false {
		err := s.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
			missing := slices.DeleteFunc(slices.Clone(chunks), func(e settings.Entry) bool { return values[e.Key] != nil })
			if err := s.fits(values, file.Key, missing); err != nil {
				return nil, err
			}
			done = len(missing) <= batchChunks
			batch := missing[:min(len(missing), batchChunks)]
			if first {
				batch = append(batch, file)
			}
			return batch, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// fits returns errFull unless the settings have room for a file and its missing chunks.
func (s *Service) fits(values map[string][]byte, file string, missing []settings.Entry) error {
	size, files := 0, 1
	for _, e := range missing {
		size += len(e.Value)
	}
	for key, value := range values {
		if strings.HasPrefix(key, chunkPrefix) {
			size += len(value)
		} else if strings.HasPrefix(key, filePrefix) && key != file {
			files++
		}
	}
	if size > s.budget || files > maxFiles {
		return fmt.Errorf("%w: the hub stores at most %d files with a total size of %d MiB after compression; remove files from deployments and try again (an unused file is kept for an hour after its last upload)",
			errFull, maxFiles, s.budget>>20)
	}
	return nil
}

func encodeChunk(part []byte) ([]byte, error) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(part); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return json.Marshal(storedChunk{format, b.Bytes()})
}

// OpenFile returns a file that the deployment of an edge device names. The error wraps
// device.ErrNoObject for every other hash. The reader holds one chunk in memory at a time.
func (s *Service) OpenFile(ctx context.Context, deviceID, hash string) (io.Reader, error) {
	agent, err := s.moduleTwin(ctx, deviceID, manifest.AgentID)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(namedFiles(agent.Desired.AppendDocument(nil)), hash) {
		return nil, fmt.Errorf("%w: the deployment of device %s names no file with the SHA-256 %.64q", device.ErrNoObject, deviceID, hash)
	}
	chunks, err := s.chunks(ctx, hash)
	if err != nil {
		return nil, err
	}
	if len(chunks) == 0 {
		return strings.NewReader(""), nil
	}
	return gzip.NewReader(&chunkReader{chunks: chunks})
}

// chunks returns the stored chunks of a file, or device.ErrNoObject.
func (s *Service) chunks(ctx context.Context, hash string) ([][]byte, error) {
	if chunks, ok := s.lookUp(hash); ok {
		return chunks, nil
	}
	if err := s.settings.CatchUp(ctx); err != nil { // another node may just have stored the file
		return nil, fmt.Errorf("cannot look up the deployment file with the SHA-256 %s: %w", hash, err)
	}
	if chunks, ok := s.lookUp(hash); ok {
		return chunks, nil
	}
	return nil, fmt.Errorf("%w: the hub has no file with the SHA-256 %s; upload it with gemello edge deploy", device.ErrNoObject, hash)
}

func (s *Service) lookUp(hash string) (chunks [][]byte, complete bool) {
	var f storedFile
	if json.Unmarshal(s.settings.Get(filePrefix+hash), &f) != nil || f.Format != format {
		return nil, false
	}
	for i := range f.Chunks {
		value := s.settings.Get(chunkKey(hash, i))
		if value == nil {
			return nil, false
		}
		chunks = append(chunks, value)
	}
	return chunks, true
}

// chunkReader joins the gzip members of stored chunks, which together are one valid gzip stream.
type chunkReader struct {
	chunks  [][]byte
	current bytes.Reader
}

func (r *chunkReader) Read(p []byte) (int, error) {
	if r.current.Len() == 0 && len(r.chunks) > 0 {
		var c storedChunk
		if err := json.Unmarshal(r.chunks[0], &c); err != nil || c.Format != format {
			return 0, errors.New("a stored chunk of the edge deployment's file is damaged or has an unknown format")
		}
		r.current.Reset(c.Gzip)
		r.chunks = r.chunks[1:]
	}
	return r.current.Read(p)
}
