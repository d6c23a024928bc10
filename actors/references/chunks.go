package references

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"

	"github.com/gemello/gemello/sql/pipeline"
)

// format is the version of the stored values.
const format = 1

// storedChunk is the value of a chunk's setting.
type storedChunk struct {
	Format int    `json:"format"`
	Gzip   []byte `json:"gzip"`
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
		return "", fmt.Errorf("the stored chunk of reference data %s%s is missing or has an unknown format", chunkPrefix, digest)
	}
	var text []byte
	r, err := gzip.NewReader(bytes.NewReader(c.Gzip))
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(r, pipeline.MaxChunk))
	}
	if err != nil || pipeline.DigestOf(string(text)) != digest {
		return "", fmt.Errorf("the stored chunk of reference data %s%s is damaged", chunkPrefix, digest)
	}
	return string(text), nil
}
