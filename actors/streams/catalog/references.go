package catalog

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// WithoutRows returns a definition as the settings have it, without the rows of its references.
func WithoutRows(d pipelines.Definition) pipelines.Definition {
	d.References = d.References.Declared()
	return d
}

// StoredVersion returns the newest version of a reference, or nil if the hub has no data from the
// file or topic that the reference names.
func (cat *Catalog) StoredVersion(d *pipelines.Definition, r pipeline.Reference) *references.Version {
	v := cat.Tables.Newest(pipeline.ReferenceKey(d.Name, r.Name))
	if v == nil {
		return nil
	}

	if sameOrigin := v.Topic == r.Topic && v.Registry == d.RegistryOf(r); !sameOrigin {
		return nil
	}
	return v
}

// CheckReferences refuses a reference that has neither rows nor a topic, unless its data is stored.
func (cat *Catalog) CheckReferences(d *pipelines.Definition) error {
	for _, r := range d.References.List() {
		if !r.Loaded && r.Topic == "" && cat.StoredVersion(d, r) == nil {
			return fmt.Errorf("pipeline %q: the hub has no data for the reference %s; send its rows with the pipeline, or name a topic: %w", d.Name, r.Name, pipelines.ErrDefinition)
		}
	}
	return nil
}

// refuseReferenceTopics returns why a pipeline must not read the topic of a reference, or nil.
func (cat *Catalog) refuseReferenceTopics(d *pipelines.Definition) error {
	for _, r := range d.References.List() {
		if r.Topic == "" {
			continue
		}

		cause, _ := cat.Unreadable(r.Topic, false)
		if r.Topic == cat.Topics.DeviceLog {
			cause = "is the device log, which is a stream"
		}
		if cause != "" {
			return fmt.Errorf("pipeline %q: the topic %.80q of the reference %s %s; name a compacted topic with a JSON object for each key: %w", d.Name, r.Topic, r.Name, cause, pipelines.ErrDefinition)
		}
	}
	return nil
}

// ReadReferenceTopic returns the current rows of a reference that names a topic. The error wraps
// pipelines.ErrDefinition if the topic is forbidden, missing or too large, or needs a schema that is unavailable.
func (cat *Catalog) ReadReferenceTopic(ctx context.Context, d *pipelines.Definition, r pipeline.Reference) (pipeline.Rows, error) {
	if err := cat.refuseReferenceTopics(d); err != nil {
		return "", err
	}

	rows, err := cat.Tables.ReadTopic(ctx, r.Topic, d.RegistryOf(r))
	switch {
	case errors.Is(err, pipeline.ErrReferenceSize), errors.Is(err, eventlog.ErrNoTopic), errors.Is(err, references.ErrSchema):
		return "", fmt.Errorf("pipeline %q: the reference %s: %w: %w", d.Name, r.Name, err, pipelines.ErrDefinition)
	case err != nil:
		return "", fmt.Errorf("pipeline %q: the reference %s: %w", d.Name, r.Name, err)
	}
	return rows, nil
}
