package destination

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// readTimeout bounds one read of an open object, which has no context of its own.
const readTimeout = 2 * time.Minute

// object is an open file of a bucket.
type object struct {
	bucket    *Bucket
	key, etag string
	size      int64
	ctx       context.Context // ends when the object is closed
	cancel    context.CancelFunc
}

// Open implements [Store].
func (b *Bucket) Open(ctx context.Context, name string) (File, error) {
	key := path.Join(b.prefix, name)
	var info minio.ObjectInfo
	err := b.retry(ctx, func() (err error) {
		info, err = clientOf(b).StatObject(ctx, b.name, key, minio.StatObjectOptions{})
		return err
	})
	if err != nil {
		return nil, b.explainRead(key, err)
	}
	o := &object{bucket: b, key: key, etag: info.ETag, size: info.Size}
	o.ctx, o.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return o, nil
}

func (o *object) Size() int64 { return o.size }

func (o *object) Close() error {
	o.cancel()
	return nil
}

func (o *object) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, fmt.Errorf("cannot read the object %s at the negative offset %d", o.key, offset)
	}
	n := int(max(min(int64(len(p)), o.size-offset), 0))
	if n > 0 {
		if err := o.bucket.retry(o.ctx, func() error { return o.fill(p[:n], offset) }); err != nil {
			return 0, o.bucket.explainRead(o.key, err)
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (o *object) fill(p []byte, offset int64) error {
	ctx, cancel := context.WithTimeout(o.ctx, readTimeout)
	defer cancel()
	var options minio.GetObjectOptions
	if err := options.SetRange(offset, offset+int64(len(p))-1); err != nil {
		return err
	}
	if o.etag != "" { // otherwise, two reads could return parts of different files
		if err := options.SetMatchETag(o.etag); err != nil {
			return err
		}
	}
	body, _, header, err := minio.Core{Client: clientOf(o.bucket)}.GetObject(ctx, o.bucket.name, o.key, options)
	if err != nil {
		return err
	}
	defer body.Close()
	if offset > 0 && header.Get("Content-Range") == "" {
		return fmt.Errorf("the server ignored the byte range in a request for %s", o.key)
	}
	_, err = io.ReadFull(body, p)
	return err
}

func (b *Bucket) explainRead(key string, err error) error {
	if r := minio.ToErrorResponse(err); r.StatusCode == http.StatusNotFound && r.Code != minio.NoSuchBucket {
		return fmt.Errorf("the S3 bucket %s has no object %s%.0w", b.name, key, fs.ErrNotExist)
	}
	return b.explain("read from", err)
}

// List implements [Store].
func (b *Bucket) List(ctx context.Context, prefix string) (files []Info, err error) {
	base := strings.TrimPrefix(b.prefix+"/", "/")
	options := minio.ListObjectsOptions{Prefix: base + prefix, Recursive: true}

	err = b.retry(ctx, func() error {
		files = nil
		for o := range clientOf(b).ListObjectsIter(ctx, b.name, options) {
			if o.Err != nil {
				return o.Err
			}
			if name := strings.TrimPrefix(o.Key, base); !strings.Contains("/"+name, "/.") && !strings.HasSuffix(o.Key, "/") {
				isArchived := o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE"
				files = append(files, Info{Name: name, Size: o.Size, Modified: o.LastModified, Archived: isArchived})
			}
		}
		return ctx.Err() // the iterator may end early without an error
	})
	if err != nil {
		return nil, b.explain("list", err)
	}

	slices.SortFunc(files, func(a, b Info) int { return strings.Compare(a.Name, b.Name) })
	return files, nil
}

// Remove implements [Store].
func (b *Bucket) Remove(ctx context.Context, name string) error {
	return b.explain("delete from", b.retry(ctx, func() error {
		return clientOf(b).RemoveObject(ctx, b.name, path.Join(b.prefix, name), minio.RemoveObjectOptions{})
	}))
}

// Locate implements [Store].
func (b *Bucket) Locate(name string) string { return "s3://" + path.Join(b.name, b.prefix, name) }
