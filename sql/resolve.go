package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
)

// isSource reports whether a name before a dot means the source.
func (c *compiler) isSource(name string) bool { return c.source.IsCalled(name) }

// resolve says which input a column means.
func (c *compiler) resolve(x *syntax.ColumnRef) (field, error) {
	path := x.Path
	if !x.Own && len(path) > 1 && c.isSource(path[0]) {
		path = x.AfterSource()
	}
	if len(path) == 0 {
		return field{}, nil // the whole record
	}
	if len(path) > jsontext.MaxDepth {
		return field{}, syntax.ErrorAt(x.Pos, "", "the column is nested more than %d levels deep", jsontext.MaxDepth)
	}
	if isTwin(path) {
		return c.twinField(x, path)
	}
	if path[0] == syntax.MeasuredColumn {
		return c.measuredField(x, path)
	}
	if b := c.labelColumn(path); b != noBuiltin {
		return field{path: path, builtin: b}, nil
	}
	if c.devices && !c.bound && syntax.EqualNames(path[0], "payload") {
		return field{path: path[1:]}, nil
	}
	b := builtinOf(path[0], c.devices)
	switch {
	case b == noBuiltin:
		return field{path: path}, nil
	case c.bound && b != builtinHub:
		if len(path) > 1 {
			b = noBuiltin
		}
		return field{path: path, builtin: b}, nil
	case len(path) == 1 && c.devices:
		return field{builtin: b}, nil
	case len(path) == 1:
		return field{path: path, builtin: b}, nil
	case b == builtinHub && len(path) == 2:
		if m := builtinAmong(path[1], builtinHubDevice, builtinHubCreated); m != noBuiltin {
			return field{builtin: m}, nil
		}
		return field{}, syntax.ErrorAt(x.Pos, "MessageId, CorrelationId, ConnectionDeviceId, ConnectionDeviceGenerationId, CreationTimeUtc, EnqueuedTime or StreamId",
			"IoTHub has no field %s", syntax.Clip(path[1]))
	case c.devices:
		return field{}, syntax.ErrorAt(x.Pos, "", "the built-in column %s has no fields; to read the payload field of that name, write payload.%s", builtinNames[b], path[0])
	}
	return field{path: path}, nil
}

// planName is a column in a plan: unmistakable, whatever alias was used.
func (c *compiler) planName(x *syntax.ColumnRef) string {
	if x.Apply > 0 {
		return appliedName(slices.Index(c.applies, x.Apply), x.Path)
	}
	if c.q.Input != nil {
		return "row." + syntax.PathText(x.Path)
	}
	f, err := c.resolve(x)
	if err != nil {
		return syntax.PathText(x.Path)
	}
	switch {
	case isTags(f.path):
		return f.text() + c.eventTimePlan()
	case isTwin(f.path), f.builtin == builtinMeasured:
	case c.devices && f.builtin >= builtinHubDevice:
		return "IoTHub." + f.text()
	case c.devices && f.builtin == noBuiltin:
		return "payload." + f.text()
	case c.devices && len(f.path) > 0:
		return "payload." + f.text() + " or " + f.text()
	}
	return f.text()
}

func (c *compiler) expression(x syntax.Expr, v code) *Expr {
	e := &Expr{plan: c.planText(x), folded: c.folded(x), code: v, rowTime: isRowTime(x), syntax: x}
	if !c.checking {
		e.text, e.long = c.text(x), c.writtenOut(x)
		c.meaning[e.folded] = true
	}
	return e
}

// compileExpr compiles an expression; what hinders it is among the faults.
func (c *compiler) compileExpr(x syntax.Expr) *Expr {
	v, err := c.expr(x)
	if err != nil {
		c.explore(x, err)
	}
	return c.expression(x, v)
}

func (c *compiler) compileCondition(x syntax.Expr) *Expr {
	cond, err := c.filter(x)
	if err != nil {
		c.explore(x, err)
		return c.expression(x, code{})
	}
	e := c.expression(x, cond.code())
	e.cond = cond.eval
	return e
}

// field returns the index of an input, adding it if it is new.
func (c *compiler) field(f field) int {
	id := f.id()
	i, known := c.fields[id]
	if !known {
		i = len(c.q.fields)
		c.fields[id], c.q.fields = i, append(c.q.fields, f)
	}
	return i
}
