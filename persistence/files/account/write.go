package account

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/gemello/gemello/persistence/files/store"
)

// blockSize is how much of a blob is in memory while it is written: with 50,000 blocks one can
// have 390 GiB.
const blockSize = 8 << 20

// Write makes or replaces a blob, whole or not at all.
func (c *Container) Write(ctx context.Context, blob string, content io.Reader) error {
	buffer := make([]byte, blockSize)
	var list strings.Builder
	// Two processes that write the same blob must not commit each other's blocks.
	upload := rand.Text()[:5]
	for n := 0; ; n++ {
		size, err := io.ReadFull(content, buffer)
		ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !ended {
			return err
		}
		if n == store.MaxBlocks {
			return store.ErrTooManyBlocks
		}
		if n == 0 && ended {
			return c.put(ctx, blob, nil, http.Header{"X-Ms-Blob-Type": {"BlockBlob"}}, buffer[:size])
		}
		if size > 0 {
			id := blockID(upload, n)
			if err := c.put(ctx, blob, url.Values{"comp": {"block"}, "blockid": {id}}, nil, buffer[:size]); err != nil {
				return err
			}
			fmt.Fprintf(&list, "<Uncommitted>%s</Uncommitted>", id)
		}
		if ended {
			return c.put(ctx, blob, url.Values{"comp": {"blocklist"}}, nil, []byte("<BlockList>"+list.String()+"</BlockList>"))
		}
	}
}

// CheckWrite returns an error if a blob cannot be written. It uploads a block and does not commit
// it, so no blob appears, and the service discards the block after a week.
func (c *Container) CheckWrite(ctx context.Context, blob string) error {
	return c.put(ctx, blob, url.Values{"comp": {"block"}, "blockid": {blockID("check", 0)}}, nil, []byte{0})
}

// blockID returns an ID of 8 bytes. All blocks of a blob need IDs of the same length.
func blockID(upload string, n int) string {
	return base64.StdEncoding.EncodeToString(append([]byte(upload), byte(n>>16), byte(n>>8), byte(n)))
}

func (c *Container) put(ctx context.Context, blob string, q url.Values, h http.Header, body []byte) error {
	a, err := c.do(ctx, http.MethodPut, blob, q, h, body)
	if err != nil {
		return err
	}
	return a.Body.Close()
}
