package rest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/users"
)

// JSONType is the content type of JSON responses.
const JSONType = "application/json; charset=utf-8"

// HeaderPosition names the log positions that a response reflects.
const HeaderPosition = "x-gemello-log-position"

const liveHeartbeat = 15 * time.Second

// Surface holds what all handlers of one HTTP API share.
type Surface struct {
	Log     *slog.Logger
	Metrics *Metrics
	Now     func() time.Time
	Random  io.Reader
	Timeout time.Duration
	trouble func() error               // ServiceOptions.Trouble
	healthy *atomic.Pointer[time.Time] // when troubled last found no trouble
	// Heartbeat is how often a stream of events shows that it is alive.
	Heartbeat time.Duration
}

// defaultTimeout bounds how long a call may wait for the hub: below the minute
// after which load balancers tend to give up.
const defaultTimeout = 30 * time.Second

// NewSurface returns a Surface. Nil and zero arguments other than m get defaults.
func NewSurface(log *slog.Logger, m *Metrics, now func() time.Time, random io.Reader, timeout time.Duration, trouble func() error) Surface {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	if now == nil {
		now = time.Now
	}
	if random == nil {
		random = rand.Reader
	}
	if timeout <= 0 {
		timeout = defaultTimeout
	}
	return Surface{log, m, now, random, timeout, trouble, new(atomic.Pointer[time.Time]), liveHeartbeat}
}

// Call is one request and its response.
type Call struct {
	W         http.ResponseWriter
	R         *http.Request
	Path      []string // decoded segments
	Literal   []string // the same, as they came
	RequestID string
	Log       *slog.Logger
	Operation string // label of the metrics
	Audit     device.Audit
	Reflected device.Positions
	Status    int // of the response; 0 until its header is written
	// User is who makes a request to the admin API. It is set before the handler runs.
	User users.User
	// Group has the only devices that User can see. It is nil unless User is limited.
	Group *group.Group
	// BeforeReply, if it is set, can add headers to the response of [Call.Reply].
	BeforeReply func()
	// Amend, if it is set, can replace the status and body of [Call.Reply] and [Call.Empty].
	Amend func(status int, body []byte) (int, []byte)

	bodies *share.Lease // nil until the caller is known
}

// NewCall splits the path and settles the request id.
func (s *Surface) NewCall(w http.ResponseWriter, r *http.Request) *Call {
	c := &Call{W: w, R: r, Log: s.Log, Operation: "unknown"}
	for _, segment := range device.PathSegments(r.URL.EscapedPath()) {
		decoded, err := url.PathUnescape(segment)
		if err != nil {
			decoded = segment
		}
		c.Literal = append(c.Literal, segment)
		c.Path = append(c.Path, decoded)
	}
	c.RequestID = requestID(r.Header.Get("Request-Id"))
	if c.RequestID == "" {
		c.RequestID = s.NewID()
	}
	w.Header().Set("x-ms-request-id", c.RequestID)
	c.Audit = device.Audit{Address: r.RemoteAddr, RequestID: c.RequestID}
	return c
}

// Word reports whether the i-th segment is a fixed word, without case.
func (c *Call) Word(i int, w string) bool {
	return i < len(c.Path) && strings.EqualFold(c.Path[i], w)
}

// NewID makes an id for tracking; it names nothing, so it need not be secret.
func (s *Surface) NewID() string {
	var b [16]byte
	if _, err := io.ReadFull(s.Random, b[:]); err != nil {
		return "0"
	}
	return hex.EncodeToString(b[:])
}

const maxRequestID = 128

// requestID returns the id that a client gave, if it is fit to be repeated.
func requestID(s string) string {
	if len(s) > maxRequestID {
		return ""
	}
	for i := 0; i < len(s); i++ {
		if s[i] <= ' ' || s[i] > '~' {
			return ""
		}
	}
	return s
}

// Decode reads a JSON body; unknown members are ignored.
func (c *Call) Decode(limit int64, into any) error {
	b, err := c.Body(limit)
	if err != nil {
		return err
	}
	return DecodeText(b, 1, into)
}

// DecodeText is decodeJSON for what people may have saved. A text in another encoding
// is refused: encoding/json would put other letters in place of its own. line is the
// number of its first line, for the places of mistakes.
func DecodeText(b []byte, line int, into any) error {
	text, err := textfile.Decode(b, nil)
	var other *textfile.EncodingError
	if errors.As(err, &other) {
		other.Line += line - 1
	}
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrFormat, err)
	}
	err = DecodeJSON(text, into)
	var wrong *textfile.JSONError
	if errors.Is(err, device.ErrFormat) && errors.As(textfile.CheckJSON(text), &wrong) {
		wrong.Line += line - 1
		return fmt.Errorf("%w: %w", device.ErrFormat, wrong)
	}
	return err
}

// DecodeJSON unmarshals b, and reports mistakes as device.ErrFormat or device.ErrArgument.
func DecodeJSON(b []byte, into any) error {
	if err := checkNesting(b); err != nil {
		return err
	}
	err := json.Unmarshal(b, into)
	var kind *json.UnmarshalTypeError
	switch {
	case err == nil:
		return checkLimits(b, into)
	case errors.Is(err, ErrTooMany):
		return err
	case errors.As(err, &kind):
		return fmt.Errorf("%w: the field %q cannot be a JSON %s", device.ErrArgument, kind.Field, kind.Value)
	}
	return fmt.Errorf("%w: %w", device.ErrFormat, err)
}

// maxETag bounds an etag that a client sends.
const maxETag = 256

// NoETag is an etag that no object has.
const NoETag = `""`

// IfMatch returns the etag that a header names without quotes and W/, "*", or ""
// when the header is absent or empty.
func IfMatch(h http.Header) string { return BareETag(h.Get("If-Match")) }

// BareETag strips quotes and W/. Only empty text gives "", which means that
// there is no condition.
func BareETag(v string) string {
	v = strings.TrimSpace(v)
	if v == "" {
		return ""
	}
	if len(v) > maxETag {
		return NoETag
	}
	v = strings.TrimPrefix(v, "W/")
	if len(v) >= 2 && v[0] == '"' && v[len(v)-1] == '"' {
		v = v[1 : len(v)-1]
	}
	if v == "" {
		return NoETag
	}
	return v
}

// SetETag sets the header as ETag: Java's client looks for that spelling, and
// Go's canonical form is another.
func SetETag(h http.Header, etag string) { h["ETag"] = []string{`"` + etag + `"`} }

// Reply writes a JSON answer.
func (c *Call) Reply(status int, body []byte) error {
	if c.Amend != nil {
		status, body = c.Amend(status, body)
	}
	return c.reply(status, body)
}

func (c *Call) reply(status int, body []byte) error {
	if err := c.chargeResponse(len(body)); err != nil {
		return err
	}
	if c.BeforeReply != nil {
		c.BeforeReply()
	}
	h := c.W.Header()
	h.Set("Content-Type", JSONType)
	h.Set("Cache-Control", "no-store")
	c.SetPosition()
	c.Status = status
	OwnHeaders(h)
	c.W.WriteHeader(status)
	if len(body) > 0 {
		c.W.Write(body) // a client that has gone needs no answer
	}
	return nil
}

// Empty answers without a body.
func (c *Call) Empty(status int) error {
	if c.Amend != nil {
		if amended, body := c.Amend(status, nil); body != nil {
			return c.reply(amended, body)
		}
	}
	c.SetPosition()
	c.Status = status
	OwnHeaders(c.W.Header())
	c.W.WriteHeader(status)
	return nil
}

// Answer runs a handler, turns its error or panic into an answer by render, and
// counts the call.
func (s *Surface) Answer(c *Call, handle func(context.Context, *Call) error, render func(f Failure, message string) []byte) {
	start := s.Now()
	timeout := s.Timeout
	if s.troubled() {
		timeout = min(timeout, TroubledTimeout)
	}
	ctx, cancel := context.WithTimeout(c.R.Context(), timeout)
	defer cancel()
	ctx, release := outage.Bound(ctx)
	defer release()
	err := s.Guard(device.WithPositions(ctx, &c.Reflected), c, handle)
	if err != nil {
		told := s.Explain(ctx, err)
		f := Classify(told)
		if f.Status >= 500 && f.Status != http.StatusNotImplemented && !f.Device && c.R.Context().Err() == nil {
			s.Log.Error("request failed on the server side; the API client gets an error and can try again", "operation", c.Operation, "request", c.RequestID, "status", f.Status, "err", err)
			f = f.LoggedAs(c.RequestID)
		}
		if c.Status == 0 {
			f.WriteHeader(c.W.Header())
			c.Status = f.Status
			OwnHeaders(c.W.Header())
			c.W.WriteHeader(f.Status)
			c.W.Write(render(f, f.Message(told)))
		}
	}
	s.Metrics.observe(c.Operation, c.Status, s.Now().Sub(start))
}

// Guard runs a handler, and turns its panic into an error.
func (s *Surface) Guard(ctx context.Context, c *Call, handle func(context.Context, *Call) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			if e, ok := p.(error); ok && errors.Is(e, http.ErrAbortHandler) {
				panic(p)
			}
			s.Log.Error("handler panicked, so this API request has failed; the node keeps running, but report this bug with the stack trace", "operation", c.Operation, "request", c.RequestID, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return handle(ctx, c)
}

// SetPosition says what of the log the answer reflects.
func (c *Call) SetPosition() {
	if p := c.Reflected.String(); p != "" {
		c.W.Header().Set(HeaderPosition, p)
	}
}

// Remote is the address of the connection that a request came by. Headers such
// as X-Forwarded-For are what the client says, and not looked at.
func (c *Call) Remote() netip.Addr {
	a, err := netip.ParseAddrPort(c.R.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	return a.Addr()
}

// Deny counts a failed authentication by its reason, and returns ErrUnauthorized.
func (s *Surface) Deny(reason string) error {
	s.Metrics.Denied.WithLabelValues(reason).Inc()
	return ErrUnauthorized
}
