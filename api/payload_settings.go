package api

import (
	"context"
	"encoding"
	"fmt"
	"net/url"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// payloadOf returns the settings with which a GET request wants to read a topic. A large file does not
// fit into a URL, so the request can name a pipeline that has the settings.
func (a *Admin) payloadOf(ctx context.Context, c *rest.Call, topic string) (p pipeline.Payload, err error) {
	if q := c.R.URL.Query(); q.Has("pipeline") {
		p, err = a.payloadOfPipeline(ctx, c, q.Get("pipeline"))
	} else if p, err = payloadSettings(q); err == nil {
		p.Registry, err = a.NameRegistry(ctx, c, p.Registry)
	}
	if err != nil {
		return p, err
	}
	return p, a.RefuseRegistry(p.Registry, topic)
}

func (a *Admin) payloadOfPipeline(ctx context.Context, c *rest.Call, name string) (pipeline.Payload, error) {
	if err := a.Permit(c, users.ReadHub); err != nil {
		return pipeline.Payload{}, err
	}
	p, err := a.o.Pipelines.Get(ctx, name)
	return p.Payload(), err
}

// payloadSettings reads the payload settings of a pipeline from the parameters of a URL.
func payloadSettings(q url.Values) (pipeline.Payload, error) {
	p := pipeline.Payload{
		Delimiter: q.Get("delimiter"), Precision: q.Get("precision"), Registry: q.Get("registry"),
		Schema: pipeline.Source(q.Get("schema")), Proto: pipeline.Source(q.Get("proto")), Message: q.Get("message"),
	}
	for _, s := range []struct {
		key string
		to  encoding.TextUnmarshaler
	}{{"format", &p.Format}, {"header", &p.Header}, {"columns", &p.Columns}} {
		if err := s.to.UnmarshalText([]byte(q.Get(s.key))); err != nil {
			return p, &pipeline.Error{Key: s.key, Value: q.Get(s.key), Allowed: err.Error()}
		}
	}
	if wrong := p.Validate(); wrong != nil {
		return p, wrong
	}
	if err := protoschema.CheckCost(string(p.Proto)); err != nil {
		return p, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	return p, nil
}
