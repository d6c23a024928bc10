package api

import (
	"context"
	"encoding"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/users"
	"github.com/gemello/gemello/windows/pipeline"
	"github.com/gemello/gemello/windows/sql"
)

// SourceFields lists the fields that a query over a source can read.
type SourceFields struct {
	Source    string        `json:"source"`
	Records   int           `json:"records"`   // how many recent records were read
	Truncated bool          `json:"truncated"` // the records may have more fields
	Fields    []SourceField `json:"fields"`    // of the payloads
	Builtins  []SourceField `json:"builtins"`  // columns that the hub supplies
}

// SourceField is a field of a source's records.
type SourceField struct {
	Name    string   `json:"name"` // as a query writes it
	Path    []string `json:"path"`
	Types   []string `json:"types"`
	Records int      `json:"records,omitempty"` // how many of the recent records have the field
}

func (a *Admin) sourceFields(ctx context.Context, c *rest.Call) error {
	topic := c.Path[3]
	if strings.EqualFold(topic, sql.DevicesSource) { // the devices' messages, whatever topic patterns match the word
		if err := a.PermitInGroup(c, users.ReadHub); err != nil {
			return err
		}
		topic = a.deviceLog()
	}
	format, err := a.sampleFormat(ctx, c)
	if err != nil {
		return err
	}
	view, err := a.openView(ctx, c, topic)
	if err != nil {
		return err
	}
	defer view.close()
	var senders func(string, time.Time) bool
	if view.members != nil {
		senders = func(id string, arrival time.Time) bool { return group.Owns(view.members, id, arrival) }
	}
	fields, err := a.o.Pipelines.Fields(ctx, c.Path[3], format, senders)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(fields))
}

// sampleFormat returns the payload settings of a request for fields. A .proto file or decoder does not
// fit into a URL, so the request can name a pipeline that has the settings.
func (a *Admin) sampleFormat(ctx context.Context, c *rest.Call) (pipeline.Payload, error) {
	q := c.R.URL.Query()
	if !q.Has("pipeline") {
		format, wrong := payloadSettings(q)
		if wrong != nil {
			return format, wrong
		}
		return format, nil
	}
	if err := a.Permit(c, users.ReadHub); err != nil {
		return pipeline.Payload{}, err
	}
	p, err := a.o.Pipelines.Get(ctx, q.Get("pipeline"))
	return p.Payload(), err
}

// payloadSettings reads the payload settings of a pipeline from the parameters of a URL.
func payloadSettings(q url.Values) (pipeline.Payload, *pipeline.Error) {
	p := pipeline.Payload{Delimiter: q.Get("delimiter"), Precision: q.Get("precision")}
	for _, s := range []struct {
		key string
		to  encoding.TextUnmarshaler
	}{{"format", &p.Format}, {"header", &p.Header}, {"columns", &p.Columns}} {
		if err := s.to.UnmarshalText([]byte(q.Get(s.key))); err != nil {
			return p, &pipeline.Error{Key: s.key, Value: q.Get(s.key), Allowed: err.Error()}
		}
	}
	return p, p.Validate()
}
