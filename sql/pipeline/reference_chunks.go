package pipeline

import (
	"crypto/sha256"
	"encoding/hex"
	"hash/crc32"
	"io"
	"strings"
)

// A chunk ends after a row whose checksum says so, on average after usualChunk bytes. Because the
// rows decide, an inserted row changes one chunk instead of shifting all later ones.
const (
	usualChunk = 128 << 10
	// MaxChunk is the greatest size of a chunk, which fits into a record of the log after encoding.
	MaxChunk = MaxReferenceRow + 1
)

// Chunks cuts the rows into the pieces in which a hub stores them.
func (r Rows) Chunks() (chunks []string) {
	text, from, at := string(r), 0, 0
	for row := range strings.Lines(text) {
		if at+len(row)-from > MaxChunk {
			chunks, from = append(chunks, text[from:at]), at
		}
		at += len(row)
		if at == len(text) || at-from >= usualChunk/8 && int(crc32.ChecksumIEEE([]byte(row))%usualChunk) < len(row) {
			chunks, from = append(chunks, text[from:at]), at
		}
	}
	return chunks
}

// Digest returns the digest by which a hub identifies the rows.
func (r Rows) Digest() string {
	var digests strings.Builder
	for _, chunk := range r.Chunks() {
		digests.WriteString(DigestOf(chunk))
	}
	return DigestOf(digests.String())
}

// DigestOf returns the digest of a chunk, or of the concatenated digests of chunks.
func DigestOf(text string) string {
	h := sha256.New()
	io.WriteString(h, text)
	return hex.EncodeToString(h.Sum(nil)[:16])
}
