package streams

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/sql/payload"
)

// schemaReaders finds the schemas for a core and its lanes.
type schemaReaders struct {
	list []*schemaReader
	// asked is the reader for which the last Apply has returned partition.ErrWait, or nil.
	asked *schemaReader
}

type schemaReader struct {
	*schemastore.Reader
	// request is the newest one. Its registry and run are those of all requests.
	request pipelines.SchemaRequest
}

// findSchema implements [pipelines.SchemaFinder].
func (c *pipelinesCore) findSchema(request pipelines.SchemaRequest) (*payload.Schema, error) {
	var r *schemaReader
	for _, one := range c.schemas.list {
		if one.request.Run == request.Run && one.request.Registry == request.Registry {
			r = one
		}
	}
	if r == nil {
		r = &schemaReader{Reader: c.runner.Schemas.NewReader(schemastore.Source{
			Registry: request.Registry, Topic: c.source.topic, Partition: c.partition, Run: request.Run,
		})}
		c.schemas.list = append(c.schemas.list, r)
	}
	r.request = request
	if s, known := r.Find(request.ID, request.Offset); known {
		return s, nil
	}
	c.schemas.asked = r
	return nil, partition.ErrWait
}

// await returns what to wait for if the last Apply has stopped at a schema, and otherwise nil.
func (s *schemaReaders) await() <-chan struct{} {
	r := s.asked
	if s.asked = nil; r == nil {
		return nil
	}
	return r.Await(r.request.ID, r.request.Offset)
}

// problem returns why the core or one of its lanes waits for a schema, or "".
func (s *schemaReaders) problem() string {
	for _, r := range s.list {
		if p := r.Problem(); p != "" {
			return p
		}
	}
	return ""
}
