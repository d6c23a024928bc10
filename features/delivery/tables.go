package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/definition"
)

// completeTable sets the options that the hub chooses by the pipelines which write the sink's topic.
func (m *Manager) completeTable(ctx context.Context, c *change) error {
	switch {
	case c.Files != "":
		m.chooseVersions(c)
	case c.Kafka != "":
		if err := c.checkSameKeys(); err != nil || !c.Upsert {
			return err
		}
		return m.chooseKey(ctx, c)
	}
	return nil
}

// chooseVersions gives a file sink the option versions, unless the user has. An existing sink keeps what it has,
// because its readers depend on the columns.
func (m *Manager) chooseVersions(c *change) {
	isSameArchive := c.stored != nil && c.current.Files != "" && c.Topic == c.current.Topic

	switch {
	case c.Versions == "" && isSameArchive:
		c.Versions = c.current.Versions
	case c.Versions == "" && m.o.Node.Catalog.IsCorrected(c.Topic):
		c.Versions = definition.VersionsOn
	case c.KeepsTable() && !c.current.KeepsTable() && c.keepsPosition():
		c.notef("the files so far have no versions, so the query for the table leaves out their rows; add --restart to write the topic's rows again")
	}
}

// checkSameKeys refuses a change after which a row would have two keys in the destination.
func (c *change) checkSameKeys() error {
	if c.stored == nil || c.Destination() != c.stored.Destination {
		return nil
	}

	switch {
	case c.current.Upsert && !c.Upsert:
		return invalidf("sink %s writes upserts, and other records would spoil its table; repeat --upsert, or give it a new --kafka-topic", c.Name)
	case c.Upsert != c.current.Upsert || (c.Upsert && c.WithDefaults().Format != c.current.Format):
		return invalidf("the records that sink %s has written to topic %s have other keys, so they would never be replaced; add --restart and a new --kafka-topic", c.Name, c.current.KafkaTopic)
	}
	return nil
}

// chooseKey gives a Kafka sink with upserts its key, or returns why the sink's topic has none.
func (m *Manager) chooseKey(ctx context.Context, c *change) error {
	if slices.Contains(m.o.Node.Plan().Routing.Topics(), c.Topic) {
		return invalidf("cannot write topic %s as upserts, because a route writes to it, and messages have no identity; use the results of a window", c.Topic)
	}

	key, err := m.o.Node.Catalog.UpsertKey(c.Topic)
	hasNoWriter := errors.Is(err, catalog.ErrNoWriter)
	switch {
	case hasNoWriter && c.keepsPosition() && c.current.Upsert: // the topic still has the rows of a deleted pipeline
		key = c.current.Key
	case hasNoWriter && resource.RequestOf(ctx).Planning(): // an earlier step may create the pipeline
		return nil
	case hasNoWriter:
		return invalidf("cannot write topic %s as upserts, because %w; apply the pipeline first%.0w", c.Topic, err, errNotYet)
	case err != nil:
		return invalidf("cannot write topic %s as upserts, because %w", c.Topic, err)
	}

	if len(c.Key) > 0 && !slices.Equal(c.Key, key) {
		return invalidf("the key of an upsert is the row's identity, which is %s; leave out --key", strings.Join(key, ","))
	}
	c.Key = key
	return nil
}

// tablesOf returns kafka.Options.Tables for a sink. An apply refuses a pipeline that would change the sink's key,
// but the two can be applied at the same time.
func (k *sinkKinds) tablesOf(d *definition.Sink) func() (history.Reader, error) {
	return func() (history.Reader, error) {
		if err := k.Actors.Catalog.CheckUpsertKey(d); err != nil {
			return nil, fmt.Errorf("the sink waits, because %w", err)
		}
		return k.needs.Tables(), nil
	}
}
