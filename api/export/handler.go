package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/topicname"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/doubts"
)

// maxExports bounds the exports of a node, each of which may hold a Parquet row group.
const maxExports = 4

// An Exporter writes topics as files.
type Exporter interface {
	// Export writes the file to w and returns the number of its rows. It returns the errors of the
	// request, such as an unknown topic, before it calls r.Progress or writes.
	Export(ctx context.Context, r Request, w io.Writer) (rows int64, err error)
}

// Devices stands for the telemetry of the devices, as in a query. If a topic has this name, it stands
// for that topic, unless the request names a device.
const Devices = "devices"

// Request says what to export.
type Request struct {
	Topic  string
	Format encode.Format
	// From and To select the records whose timestamps are in [From, To). A zero time is no bound.
	From, To time.Time
	Where    string // a condition on the records; "" selects all
	Device   string // with Devices: the only device to export; "" selects all
	// Newest leaves out the rows that are replaced or withdrawn. It selects the rows of windows that end in (From, To].
	Newest bool
	Doubts doubts.Table        // of the topic
	Warn   func(warning.Coded) // may be nil
	// MayReadDevices says that the user may read telemetry. A topic pattern that matches Devices is not enough.
	MayReadDevices bool
	// Progress is called with the share of the work that is done. An error ends the export.
	Progress func(done float64) error
}

// Options configure the route. All are required, except that without an Exporter the route
// returns 501.
type Options struct {
	Exporter Exporter
	// Doubts returns the doubtful windows of a topic, as far as the user may see them.
	Doubts func(ctx context.Context, user users.User, topic string) (doubts.Table, error)
	// HeldBack returns a warning if open transactions keep rows from a topic.
	HeldBack func(user users.User, topic string) []warning.Coded
	// Endless returns a context that ends when the client has left or the node stops.
	Endless func(*rest.Call) (context.Context, context.CancelFunc)
	// TakeFilter takes the memory for a filter condition, which may be empty.
	TakeFilter func(ctx context.Context, condition string) (*share.Lease, error)
	Pools      *share.Registry // may be nil
	Logger     *slog.Logger
	Now        func() time.Time
}

type handler struct {
	Options
	running *share.Pool
}

// Routes returns the route of exports.
func Routes(o Options) []rest.Route {
	h := &handler{o, o.Pools.New(share.Options{Name: "topic-exports", What: "topic exports", Size: maxExports, Reserved: 1})}
	return []rest.Route{{
		Method: "GET", Path: "topics/{topic}/export", Name: "export_topic", Right: users.ReadTopics, Missing: o.Exporter == nil, Handle: h.export,
		Group: rest.NoDevices, // a limited user does not get Request.MayReadDevices
	}}
}

// export streams the file. The call's context bounds only the wait for other exports.
func (h *handler) export(ctx context.Context, c *rest.Call) error {
	r, err := parseRequest(c.Path[3], c.R.URL.Query())
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	r.MayReadDevices = c.User.May(users.ReadHub)
	place, err := h.running.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	filter, err := h.TakeFilter(ctx, r.Where)
	if err != nil {
		return err
	}
	defer filter.Release()

	r.Doubts, err = h.Doubts(ctx, c.User, r.Topic)
	if err != nil {
		return err
	}

	ctx, cancel := h.Endless(c)
	defer cancel()
	d := Download{ContentType: r.Format.ContentType(), Filename: r.Topic + "." + string(r.Format), Now: h.Now, Logger: h.Logger.With("topic", r.Topic)}
	return d.Send(ctx, c, func(w *Response) (Status, error) {
		r.Progress, r.Warn = w.Progress, w.Warn
		for _, held := range h.HeldBack(c.User, r.Topic) {
			w.Warn(held)
		}

		rows, err := h.Exporter.Export(ctx, r, w)
		return Status{Rows: rows}, err
	})
}

func parseRequest(topic string, q url.Values) (r Request, err error) {
	r = Request{Topic: topic, Where: q.Get("where"), Device: q.Get("device")}
	if r.Device != "" && topic != Devices {
		return r, fmt.Errorf("only an export of %q can select a device; for a topic, use a condition such as deviceId = 'd1'", Devices)
	}
	if column := labelColumnIn(r.Where); column != "" {
		return r, fmt.Errorf("an export cannot select rows by %s; use 'gemello sql' with that condition", column)
	}
	if err := topicname.Check(topic); err != nil {
		return r, fmt.Errorf("invalid topic name %.40q: %w; a topic name must have %s", topic, err, topicname.Allowed)
	}
	if r.Format, err = encode.ParseFormat(q.Get("format")); err != nil {
		return r, err
	}
	r.Newest, err = strconv.ParseBool(cmp.Or(q.Get("newest"), "false"))
	if err != nil {
		return r, fmt.Errorf("the parameter 'newest' must be true or false, not %.20q", q.Get("newest"))
	}
	if r.From, err = parseTime(q, "from"); err != nil {
		return r, err
	}
	if r.To, err = parseTime(q, "to"); err != nil {
		return r, err
	}
	if !r.To.IsZero() && r.To.Before(r.From) {
		return r, errors.New("the export's end time 'to' is before its start time 'from'; swap them")
	}
	return r, nil
}

// labelColumnIn returns a column of a condition that only queries over the past have, or "". The exporter reports a
// malformed condition.
func labelColumnIn(condition string) string {
	tokens, _ := syntax.Tokenize(condition, &syntax.Options{})
	for i, t := range tokens {
		isMember := i > 0 && tokens[i-1].Text == "."
		ofLabel := slices.ContainsFunc(sql.LabelColumns(), func(c sql.Column) bool { return c.Name == t.Text })
		if t.Kind == syntax.TokenName && ofLabel && !isMember {
			return t.Text
		}
	}
	return ""
}

func parseTime(q url.Values, name string) (time.Time, error) {
	text := q.Get(name)
	t, err := time.Parse(time.RFC3339Nano, text)
	if text != "" && err != nil {
		return t, fmt.Errorf("the parameter '%s' must be a time such as 2030-01-02T15:04:05Z, not %.40q", name, text)
	}
	return t, nil
}
