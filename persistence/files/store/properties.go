package store

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/gemello/gemello/persistence/files/lease"
)

// Properties are what a blob has beside its content.
type Properties struct {
	ETag     string    `json:"etag"` // without quotes
	Created  time.Time `json:"created"`
	Modified time.Time `json:"modified"` // content, headers or metadata
	Size     int64     `json:"size"`
	Headers  `json:"headers"`
	Metadata map[string]string `json:"metadata,omitempty"`
	Copy     *CopyInfo         `json:"copy,omitempty"` // nil unless a copy created the blob
	// Lease is stored separately (lease.go), and only [Store.ChangeLease] sets it. The store does
	// not enforce leases. A [Check] does that.
	Lease lease.Lease `json:"-"`
	// Written is the exact time of the content, which [Store.Since] compares. Only reading a blob's
	// properties sets it.
	Written time.Time `json:"-"`
}

// Headers are the properties that clients set and get back as headers. Empty: none.
type Headers struct {
	ContentType        string `json:"contentType,omitempty"`
	ContentEncoding    string `json:"contentEncoding,omitempty"`
	ContentLanguage    string `json:"contentLanguage,omitempty"`
	ContentDisposition string `json:"contentDisposition,omitempty"`
	CacheControl       string `json:"cacheControl,omitempty"`
	ContentMD5         []byte `json:"contentMD5,omitempty"`
}

// Block is a block of a blob, or one that waits to be.
type Block struct {
	ID   string `json:"id"` // as the client chose it, in base64
	Size int64  `json:"size"`
}

// record is a file of properties (docs/internals/formats/files.md): this on one line, the committed
// blocks on the next.
type record struct {
	Format    int    `json:"format"`
	Container string `json:"container"`
	Blob      string `json:"blob"`
	// Stamp is the time of the content's file. Another one says that the file is not the one
	// that the properties are about.
	Stamp int64 `json:"stamp"`
	Properties
}

const recordFormat = 1

// encode writes a file of properties.
func (r *record) encode(blocks []Block) ([]byte, error) {
	r.Format = recordFormat
	b, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	b = append(b, '\n')
	if len(blocks) > 0 {
		list, err := json.Marshal(blocks)
		if err != nil {
			return nil, err
		}
		b = append(append(b, list...), '\n')
	}
	return b, nil
}

// errRecord says that a file of properties can't be read; the content is there all the same.
var errRecord = errors.New("the blob's stored properties are corrupt")

func decodeRecord(in io.Reader, withBlocks bool) (*record, []Block, error) {
	b := bufio.NewReader(in)
	line, err := b.ReadBytes('\n')
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errRecord, err)
	}
	r := &record{}
	if err := json.Unmarshal(line, r); err != nil || r.Format != recordFormat {
		return nil, nil, fmt.Errorf("cannot decode the blob's properties in format version %d: %w%.0w", r.Format, err, errRecord)
	}
	if !withBlocks {
		return r, nil, nil
	}
	rest, err := io.ReadAll(b)
	if err != nil || len(bytes.TrimSpace(rest)) == 0 {
		return r, nil, err
	}
	var blocks []Block
	if err := json.Unmarshal(rest, &blocks); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errRecord, err)
	}
	return r, blocks, nil
}

// read returns the properties and the lease of the blob at path; the caller has its lock. The
// error is that of a file that is not there when there is no blob.
func (s *Store) read(ref Ref, path string, withBlocks bool) (*Properties, []Block, error) {
	p, blocks, err := s.readRecord(ref, path, withBlocks)
	if err != nil {
		return nil, nil, err
	}
	if p.Lease, err = s.readLease(leasesDir + path); err != nil {
		return nil, nil, err
	}
	return p, blocks, nil
}

// readRecord is read without the lease. A file that was put there by hand, or changed, has the
// properties that can be seen of it.
func (s *Store) readRecord(ref Ref, path string, withBlocks bool) (*Properties, []Block, error) {
	info, err := s.root.Lstat(path)
	if err != nil {
		return nil, nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	f, err := s.root.Open(blobsDir + path)
	if errors.Is(err, fs.ErrNotExist) {
		return seen(info), nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	r, blocks, err := decodeRecord(f, withBlocks)
	if errors.Is(err, errRecord) {
		return seen(info), nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	// Where upper and lower case are the same to the file system, another blob lies here.
	if r.Blob != ref.Blob {
		return nil, nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	if r.Size != info.Size() || r.Stamp != info.ModTime().UnixNano() {
		return seen(info), nil, nil
	}
	r.Written = info.ModTime().UTC()
	return &r.Properties, blocks, nil
}

// seen are the properties of a file that has none of its own.
func seen(info os.FileInfo) *Properties {
	at := info.ModTime().UTC()
	return &Properties{
		ETag: fmt.Sprintf("0x%X%X", at.UnixNano(), info.Size()), Created: at, Modified: at, Written: at, Size: info.Size(),
		Headers: Headers{ContentType: "application/octet-stream"},
	}
}
