package references

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"strings"

	"github.com/gemello/gemello/windows/pipeline"
)

// format is the version of the stored values.
const format = 1

// A chunk ends after a row whose checksum says so, on average after usualChunk bytes. Because the
// rows decide, an inserted row changes one chunk instead of shifting all later ones.
const (
	usualChunk = 128 << 10
	maxChunk   = pipeline.MaxReferenceRow + 1 // fits into a record of the log after encoding
)

// storedChunk is the value of a chunk's setting.
type storedChunk struct {
	Format int    `json:"format"`
	Gzip   []byte `json:"gzip"`
}

// split cuts rows into chunks.
func split(rows pipeline.Rows) (chunks []string) {
	text, from, at := string(rows), 0, 0
	for row := range strings.Lines(text) {
		if at+len(row)-from > maxChunk {
			chunks, from = append(chunks, text[from:at]), at
		}
		at += len(row)
		if at == len(text) || at-from >= usualChunk/8 && int(crc32.ChecksumIEEE([]byte(row))%usualChunk) < len(row) {
			chunks, from = append(chunks, text[from:at]), at
		}
	}
	return chunks
}

func digestOf(text string) string {
	h := sha256.New()
	io.WriteString(h, text)
	return hex.EncodeToString(h.Sum(nil)[:16])
}

func encodeChunk(text string) ([]byte, error) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := io.WriteString(w, text); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return json.Marshal(storedChunk{format, b.Bytes()})
}

// decodeChunk returns the rows of a stored chunk, which must have a digest.
func decodeChunk(value []byte, digest string) (string, error) {
	var c storedChunk
	if err := json.Unmarshal(value, &c); err != nil || c.Format != format {
		return "", fmt.Errorf("the setting %s%s is missing or has an unknown format", chunkPrefix, digest)
	}
	var text []byte
	r, err := gzip.NewReader(bytes.NewReader(c.Gzip))
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(r, maxChunk))
	}
	if err != nil || digestOf(string(text)) != digest {
		return "", fmt.Errorf("the setting %s%s is damaged", chunkPrefix, digest)
	}
	return string(text), nil
}
