package destination

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
)

// maxSinglePut is below the 5 GiB that S3 accepts in one request. Smaller files are not uploaded in
// parts, because the parts of an interrupted upload stay in the bucket and cost money.
const maxSinglePut = 4 << 30

// archivedCode is the error for reading an object whose storage class does not allow that.
const archivedCode = "InvalidObjectState"

// BucketOptions configure a [Bucket].
type BucketOptions struct {
	Endpoint   string // empty for Amazon S3
	Region     string // if empty, the server is asked
	Addressing string // virtual, path or auto; empty is auto
	// The credentials may be empty only for a server that Endpoint names.
	AccessKey, SecretKey, SessionToken string
	// Names are the user's names for these options, which errors mention.
	Names BucketNames
	// StageDir is a local directory in which a file is written before it is uploaded.
	StageDir string
	Disk     Disk
	Network  sockets.Network // nil: the machine's
	// Patience is how long the bucket repeats a request that keeps failing. It is 0 for a caller that retries by itself
	// and shows the error meanwhile, or for whom a user is waiting.
	Patience time.Duration
}

// BucketNames has the flags or configuration keys from which [BucketOptions] come.
type BucketNames struct {
	Endpoint, Addressing, AccessKey, SecretKey, SessionToken string
	// Renew says how new credentials take effect, such as "restart the node".
	Renew string
}

// Bucket is a [Store] below a prefix in an S3 bucket. It uses only the credentials in its options,
// and never those of the node's environment or machine.
type Bucket struct {
	o            BucketOptions
	client       hiddenClient
	transport    *http.Transport
	name, prefix string
	secrets      []string
	hasAnswered  atomic.Bool
}

// hiddenClient is a *minio.Client. It hides that type from importers, which would compile its
// generic code again.
type hiddenClient any

func clientOf(b *Bucket) *minio.Client { return b.client.(*minio.Client) }

// addressing has the values of BucketOptions.Addressing.
var addressing = map[string]minio.BucketLookupType{"auto": minio.BucketLookupAuto, "path": minio.BucketLookupPath, "virtual": minio.BucketLookupDNS}

// NewBucket returns the bucket for a URL of the form s3://BUCKET/PREFIX. It does no I/O.
func NewBucket(u *url.URL, o BucketOptions) (*Bucket, error) {
	if u.RawQuery != "" || u.Port() != "" || s3utils.CheckValidBucketName(u.Host) != nil {
		return nil, fmt.Errorf("an S3 destination must have the form s3://BUCKET/PREFIX with a valid bucket name; name the server with %s", o.Names.Endpoint)
	}
	password, _ := u.User.Password()
	access, secret := cmp.Or(o.AccessKey, u.User.Username()), cmp.Or(o.SecretKey, password)
	if (access == "") != (secret == "") || access == "" && (o.Endpoint == "" || o.SessionToken != "") {
		return nil, fmt.Errorf("the S3 bucket needs credentials; specify %s and %s", o.Names.AccessKey, o.Names.SecretKey)
	}
	address := cmp.Or(o.Endpoint, "s3.amazonaws.com")
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	endpoint, err := url.Parse(address)
	if err != nil || endpoint.Scheme != "https" && endpoint.Scheme != "http" || endpoint.User != nil || strings.Trim(endpoint.Path, "/") != "" {
		return nil, errors.New("the S3 endpoint must have the form https://HOST[:PORT] or http://HOST[:PORT]")
	}
	lookup, ok := addressing[cmp.Or(o.Addressing, "auto")]
	if !ok {
		return nil, fmt.Errorf("invalid %s %.20q; use 'virtual', 'path' or 'auto'", o.Names.Addressing, o.Addressing)
	}
	if _, err := netip.ParseAddr(endpoint.Hostname()); err == nil && lookup == minio.BucketLookupDNS {
		return nil, fmt.Errorf("virtual-hosted addressing needs a host name in %s; for an IP address, use %s path", o.Names.Endpoint, o.Names.Addressing)
	}
	b := &Bucket{
		o: o, transport: NewTransport(o.Network), name: u.Host, prefix: strings.Trim(path.Clean("/"+u.Path), "/"),
		secrets: []string{access, secret, o.SessionToken},
	}
	b.client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.NewStaticV4(access, secret, o.SessionToken), Secure: endpoint.Scheme == "https", Region: o.Region,
		BucketLookup: lookup, Transport: b.transport, MaxRetries: 2, // the client needs a second attempt to follow a bucket to its region
	})
	if err != nil {
		return nil, fmt.Errorf("invalid S3 endpoint: %w", err)
	}
	return b, nil
}

// Check implements [Writer].
func (b *Bucket) Check(ctx context.Context) error {
	if err := b.upload(ctx, ProbeName, "text/plain", strings.NewReader("\n"), 1); err != nil {
		return err
	}
	// A sink never deletes, so the credentials need not allow it.
	_ = clientOf(b).RemoveObject(ctx, b.name, path.Join(b.prefix, ProbeName), minio.RemoveObjectOptions{})
	return nil
}

// Prepare implements [Writer].
func (b *Bucket) Prepare(context.Context, string) error { return nil }

// Exists implements [Writer].
func (b *Bucket) Exists(ctx context.Context, name string) (bool, error) {
	_, err := clientOf(b).StatObject(ctx, b.name, path.Join(b.prefix, name), minio.StatObjectOptions{})
	switch minio.ToErrorResponse(err).StatusCode {
	case http.StatusNotFound:
		return false, nil
	case http.StatusForbidden:
		return false, ErrCannotTell
	case http.StatusBadRequest:
		// The response to HEAD has no body. A write gets the reason, such as an expired token.
		return false, cmp.Or(b.Check(ctx), b.explain("write to", err))
	}
	return err == nil, b.explain("write to", err)
}

// Put implements [Writer].
func (b *Bucket) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	return b.o.Disk.forFile(name).Stage(b.o.StageDir, write, func(content *io.SectionReader) error {
		return b.upload(ctx, name, contentType, content, content.Size())
	})
}

func (b *Bucket) upload(ctx context.Context, name, contentType string, content io.ReaderAt, size int64) error {
	options := minio.PutObjectOptions{
		ContentType: contentType, DisableMultipart: size <= maxSinglePut,
		// Not every server understands a signature for each chunk. The checksum protects the content.
		SendContentMd5: true, DisableContentSha256: true,
	}
	return b.explain("write to", b.retry(ctx, func() error {
		_, err := clientOf(b).PutObject(ctx, b.name, path.Join(b.prefix, name), io.NewSectionReader(content, 0, size), size, options)
		return err
	}))
}

// explain adds the failed action, such as "write to", and a remedy to an error of the client.
func (b *Bucket) explain(action string, err error) error {
	if err == nil {
		return nil
	}
	response, remedy, n := minio.ToErrorResponse(err), "", &b.o.Names
	if message, ok := strings.CutSuffix(response.Message, "."); ok { // the remedy continues the sentence
		response.Message = message
		err = response
	}
	switch {
	case response.Code == minio.NoSuchBucket:
		remedy = "; create the bucket first"
	case response.Code == archivedCode:
		remedy = "; restore the object from its archive with your provider's tools, and change the lifecycle rule that has moved it there"
	case response.Code == "ExpiredToken":
		remedy = fmt.Sprintf("; the temporary key has expired, so %s with a new key and %s", n.Renew, n.SessionToken)
	case b.o.SessionToken != "" && (response.StatusCode == http.StatusBadRequest || response.StatusCode == http.StatusForbidden):
		remedy = fmt.Sprintf("; if the temporary key has expired or may not %s the bucket, %s with a new key and %s", action, n.Renew, n.SessionToken)
	case response.Code == "InvalidAccessKeyId":
		remedy = fmt.Sprintf("; check %s, and add %s if the key is temporary", n.AccessKey, n.SessionToken)
	case response.StatusCode == http.StatusForbidden:
		remedy = fmt.Sprintf("; check %s and %s, and that the key may %s the bucket", n.AccessKey, n.SecretKey, action)
	}
	err = fmt.Errorf("cannot %s the S3 bucket %s at %s: %w%s", action, b.name, clientOf(b).EndpointURL().Host, redact.Error(err, b.secrets...), remedy)
	return classify(err, &response)
}

// Close implements [Writer].
func (b *Bucket) Close() { b.transport.CloseIdleConnections() }
