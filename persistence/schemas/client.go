package schemas

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gemello/gemello/internal/redact"
)

// The verdicts of a registry.
// MaxLag is how long a replica of a registry is given to learn of a new schema.
const MaxLag = 8 * time.Second

var (
	ErrNotFound = errors.New("the schema registry does not have the schema")
	ErrRefused  = errors.New("the schema registry has refused the schema")
)

// The limits of one schema together with its references.
const (
	MaxBytes      = 512 << 10
	MaxReferences = 100
)

const (
	requestTimeout = 10 * time.Second
	// maxResponse has room for a schema of MaxBytes, even if the registry escapes each of its bytes.
	maxResponse = 8 * MaxBytes
)

// Credentials say how a client signs in to a registry, and how it recognizes the registry.
type Credentials struct {
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	Token    string `json:"token,omitempty"` // a bearer token, in place of a user
	CA       string `json:"ca,omitempty"`    // PEM certificates; "": the system's CAs
}

// Schema is a schema with all that it refers to. The hub stores its JSON.
type Schema struct {
	Type string `json:"type,omitempty"` // AVRO, PROTOBUF or JSON
	Text string `json:"text,omitempty"`
	// References has the indirect references too, each before its first use.
	References []Reference `json:"references,omitempty"`
	// Problem says why the schema cannot be used. The other fields are then empty.
	Problem string `json:"problem,omitempty"`
}

// Reference is a schema that another schema refers to.
type Reference struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// Client calls one registry. It is safe for concurrent use.
type Client struct {
	url       string
	secrets   []string
	transport http.RoundTripper
	options   []sr.ClientOpt
}

// NewClient returns a client, without any I/O. The transport must check the registry's certificate
// against the CA of the credentials.
func NewClient(url string, c Credentials, transport http.RoundTripper) *Client {
	// A redirect could lead the credentials to another path or port of the same host.
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	options := []sr.ClientOpt{
		sr.URLs(url), sr.UserAgent("gemello"),
		sr.HTTPClient(&http.Client{Transport: limited{transport}, Timeout: requestTimeout, CheckRedirect: noRedirect}),
	}
	if c.Token != "" {
		options = append(options, sr.BearerToken(c.Token))
	} else if c.User != "" {
		options = append(options, sr.BasicAuth(c.User, c.Password))
	}
	basic := base64.StdEncoding.EncodeToString([]byte(c.User + ":" + c.Password))
	return &Client{url: url, secrets: []string{c.Password, c.Token, basic}, transport: transport, options: options}
}

// Close ends the idle connections.
func (c *Client) Close() { (&http.Client{Transport: c.transport}).CloseIdleConnections() }

// limited limits the size of responses, which the library reads whole.
type limited struct{ http.RoundTripper }

func (l limited) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	}
	return resp, err
}

// Fetch returns the schema that has an ID, with its references. A schema beyond the limits has a Problem.
// The error wraps [ErrNotFound] if the registry says that it lacks the schema or one of the references.
func (c *Client) Fetch(ctx context.Context, id uint32) (Schema, error) {
	if int32(id) < 0 { // Confluent's IDs are signed, and its server would report an unknown path
		return Schema{}, ErrNotFound
	}
	api, err := sr.NewClient(c.options...)
	if err != nil {
		return Schema{}, err
	}
	schema, err := api.SchemaByID(ctx, int(id))
	if err == nil && schema.Schema == "" {
		err = errors.New("the response has no schema; check the registry's URL")
	}
	f := fetch{api: api, bytes: len(schema.Schema)}
	if err == nil && schema.Type != sr.TypeJSON {
		f.text.Text, err = schema.Schema, f.addReferences(ctx, schema.References)
	}
	f.text.Type = schema.Type.String()
	_, oversized := errors.AsType[*http.MaxBytesError](err)
	refusal, answered := errors.AsType[*sr.ResponseError](err)
	switch {
	case oversized || errors.Is(err, errTooLarge):
		return Schema{Problem: errTooLarge.Error()}, nil
	case answered && refusal.StatusCode == http.StatusNotFound && refusal.ErrorCode/100 == http.StatusNotFound:
		// A proxy or a wrong path gives the status 404 too, but no error code such as 40403.
		return Schema{}, ErrNotFound
	case err != nil:
		return Schema{}, fmt.Errorf("cannot get the schema %d from the schema registry %s: %s", id, c.url, c.describe(err))
	}
	return f.text, nil
}

var errTooLarge = fmt.Errorf("the schema has more than %d KiB or %d references", MaxBytes>>10, MaxReferences)

// fetch is a call of Fetch.
type fetch struct {
	api   *sr.Client
	text  Schema
	seen  []sr.SchemaReference
	bytes int
}

// addReferences fetches references, and lists each of them after those that it refers to.
func (f *fetch) addReferences(ctx context.Context, references []sr.SchemaReference) error {
	if f.bytes > MaxBytes {
		return errTooLarge
	}
	for _, r := range references {
		if slices.Contains(f.seen, r) {
			continue
		}
		if f.seen = append(f.seen, r); len(f.seen) > MaxReferences {
			return errTooLarge
		}
		// Old records can depend on a version that was deleted later.
		found, err := f.api.SchemaByVersion(sr.WithParams(ctx, sr.ShowDeleted), r.Subject, r.Version)
		if err != nil {
			return err
		}
		f.bytes += len(r.Name) + len(found.Schema.Schema)
		if err := f.addReferences(ctx, found.References); err != nil {
			return err
		}
		f.text.References = append(f.text.References, Reference{Name: r.Name, Text: found.Schema.Schema})
	}
	return nil
}

// Register adds an Avro schema to a subject unless the subject has the schema, and returns the schema's
// ID. The error wraps [ErrRefused] if the schema is incompatible or invalid, or if the subject is read-only.
func (c *Client) Register(ctx context.Context, subject, avroSchema string) (int, error) {
	api, err := sr.NewClient(c.options...)
	if err != nil {
		return 0, err
	}
	id, err := api.RegisterSchema(ctx, subject, sr.Schema{Schema: avroSchema}, -1, -1)
	if err == nil && id <= 0 {
		err = errors.New("the response has no schema ID; check the registry's URL")
	}
	refusal, answered := errors.AsType[*sr.ResponseError](err)
	switch {
	case answered && (refusal.StatusCode == http.StatusConflict || refusal.StatusCode == http.StatusUnprocessableEntity):
		return 0, fmt.Errorf("the schema registry %s has refused the schema for the subject %s; restore the columns' types, or write to a new topic: %s%.0w", c.url, subject, c.describe(err), ErrRefused)
	case err != nil:
		return 0, fmt.Errorf("cannot register a schema for the subject %s in the schema registry %s: %s", subject, c.url, c.describe(err))
	}
	return id, nil
}

// Check verifies that the URL leads to a registry that accepts the credentials.
func (c *Client) Check(ctx context.Context) error {
	// No other request is open to a user who may only read the schemas of some subjects.
	if _, err := c.Fetch(ctx, 1<<31-1); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

// describe explains a failure to users. It quotes a response only if that has the registry's form.
func (c *Client) describe(err error) string {
	text := err.Error()
	if refusal, answered := errors.AsType[*sr.ResponseError](err); answered {
		text = fmt.Sprintf("the response is %d %s", refusal.StatusCode, http.StatusText(refusal.StatusCode))
		switch {
		case refusal.StatusCode == http.StatusUnauthorized || refusal.StatusCode == http.StatusForbidden:
			text += `; set the credentials with "gemello schema-registry apply"`
		case refusal.ErrorCode != 0 && refusal.ErrorCode != http.StatusNotFound, refusal.StatusCode == http.StatusConflict && refusal.Message != "":
			text += fmt.Sprintf(" (%.600q)", redact.Text(refusal.Message, c.secrets...))
		case refusal.StatusCode == http.StatusConflict:
			text += ", so the schema is incompatible with the subject's earlier schemas"
		case refusal.StatusCode <= http.StatusMethodNotAllowed:
			text += "; check the registry's URL"
		}
	}
	return redact.Text(text, c.secrets...)
}
