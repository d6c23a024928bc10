package definition

import (
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/sql"
)

// Tags compiles the queries of a dashboard, and returns the tags that they read.
func (d *Dashboard) Tags() (all protect.Tags, err error) {
	for _, q := range d.queries() {
		tags, err := q.tags(d.examples(1.0))
		if err != nil {
			tags, err = q.tags(d.examples("a"))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, tags...)
	}
	return all, nil
}

// examples gives each variable an example as planPanel does, because All would remove its comparisons.
func (d *Dashboard) examples(unknown any) Lookup {
	return func(name string) (any, error) {
		if v := d.Variable(name); v != nil {
			return v.example(unknown), nil
		}
		return 60.0, nil // @bucket
	}
}

func (q *Query) tags(lookup Lookup) (protect.Tags, error) {
	switch {
	case q.IsPostgres():
		return q.postgresTags(lookup)
	case q.SQL != "":
		compiled, _, err := q.inspectSQL(lookup)
		if err != nil {
			return nil, err
		}
		return sql.Tags(compiled.Plans...), nil
	case q.Devices != "":
		compiled, err := q.CompileDevices(lookup)
		if err != nil {
			return nil, err
		}
		return compiled.Tags(), nil
	}
	return nil, nil
}
