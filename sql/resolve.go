package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/jsontext"
)

// isSource reports whether a name before a dot means the source.
func (c *compiler) isSource(name string) bool { return c.source.isCalled(name) }

// resolve says which input a column means.
func (c *compiler) resolve(x *columnRef) (field, error) {
	path := x.path
	if !x.own && len(path) > 1 && c.isSource(path[0]) {
		path = c.afterAlias(path)
	}
	if len(path) == 0 {
		return field{}, nil // the whole record
	}
	if len(path) > jsontext.MaxDepth {
		return field{}, errorAt(x.Pos, "", "the column is nested more than %d levels deep", jsontext.MaxDepth)
	}
	if isTwin(path) {
		return c.twinField(x, path)
	}
	if path[0] == measuredColumn {
		return c.measuredField(x, path)
	}
	if c.devices && !c.bound && equalNames(path[0], "payload") {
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
			c.creationTime = c.creationTime || m == builtinHubCreated
			return field{builtin: m}, nil
		}
		return field{}, errorAt(x.Pos, "MessageId, CorrelationId, ConnectionDeviceId, ConnectionDeviceGenerationId, CreationTimeUtc, EnqueuedTime or StreamId",
			"IoTHub has no field %s", clip(path[1]))
	case c.devices:
		return field{}, errorAt(x.Pos, "", "the built-in column %s has no fields; to read the payload field of that name, write payload.%s", builtinNames[b], path[0])
	}
	return field{path: path}, nil
}

// planName is a column in a plan: unmistakable, whatever alias was used.
func (c *compiler) planName(x *columnRef) string {
	if x.apply > 0 {
		return appliedName(slices.Index(c.applies, x.apply), x.path)
	}
	if c.q.Input != nil {
		return "row." + PathText(x.path)
	}
	f, err := c.resolve(x)
	if err != nil {
		return PathText(x.path)
	}
	switch {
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

func (c *compiler) expression(x expr, v code) *Expr {
	e := &Expr{plan: c.planText(x), folded: c.folded(x), code: v, rowTime: isRowTime(x), syntax: x}
	if !c.checking {
		e.text, e.long = c.text(x), c.writtenOut(x)
		c.meaning[e.folded] = true
	}
	return e
}

// compileExpr compiles an expression; what hinders it is among the faults.
func (c *compiler) compileExpr(x expr) *Expr {
	v, err := c.expr(x)
	if err != nil {
		c.explore(x, err)
	}
	return c.expression(x, v)
}

func (c *compiler) compileCondition(x expr) *Expr {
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
