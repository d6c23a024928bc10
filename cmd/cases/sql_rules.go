package cases

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// sqlRules reads the version of the SQL rules under which a case runs.
func (r *reader) sqlRules(key string, n *yaml.Node) (windows.Rules, error) {
	version, err := strconv.ParseUint(n.Value, 10, 32)
	if err != nil || version == 0 || windows.Rules(version) > windows.NewestRules {
		return 0, r.wrong(n, key, n.Value, fmt.Sprintf("a version of the SQL rules from 1 to %d", windows.NewestRules))
	}
	return windows.Rules(version), nil
}

// findOlderRules returns the newest earlier version of the SQL rules under which a failed case passes, or 0.
func (o *Outcome) findOlderRules(ctx context.Context, opt Options) windows.Rules {
	inQuery := func(f pipeline.Mistake) bool { return f.Line > 0 }
	if !o.ran && !slices.ContainsFunc(Findings(o.Err), inQuery) {
		return 0 // no version mends a missing file, and a function that ran away would do so again
	}
	opt.Update = false
	for rules := o.Case.Definition.Rules.OrNewest() - 1; rules >= windows.Rules1 && ctx.Err() == nil; rules-- {
		older := o.Case.clone()
		older.Definition.Rules = rules
		if older.runOnce(ctx, opt).Passed() {
			return rules
		}
	}
	return 0
}
