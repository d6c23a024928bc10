package trial

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// tables are the reference data of a trial by key. Each reference has one version, whose ID is 1.
type tables map[string]*sql.Table

// tablesOf loads the rows that a definition carries.
func tablesOf(d *pipelines.Definition) (tables, error) {
	all := tables{}
	for _, r := range d.References.List() {
		if !r.Loaded {
			return nil, fmt.Errorf("the reference %s has no data; name a CSV or JSON file for it: %w", r.Name, ErrOptions)
		}
		table, err := sql.NewTable(string(r.Rows))
		if err != nil {
			return nil, fmt.Errorf("the reference %s: %w", r.Name, err)
		}
		all[pipeline.ReferenceKey(d.Name, r.Name)] = table
	}
	return all, nil
}

// load is the Reference of [pipelines.Options].
func (t tables) load(key string, _ uint64) (*sql.Table, error) { return t[key], nil }

// use has a core join the tables.
func (t tables) use(c *pipelines.Core) error {
	versions := map[string]uint64{}
	for key := range t {
		versions[key] = 1
	}
	_, err := c.UseReferences(versions)
	return err
}
