package sql

import (
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/timezone"
)

// timeCallOf returns the method that compiles a function of times or a conversion, or nil.
func timeCallOf(name string) func(*compiler, *syntax.Call) (code, error) {
	switch name {
	case "DATE_TRUNC", "DATE_BIN", "TIME_BUCKET":
		return (*compiler).bucketCall
	case "DATE_PART":
		return (*compiler).datePartCall
	case "TO_CHAR":
		return (*compiler).toChar
	case "TO_TIMESTAMP":
		return (*compiler).toTimestamp
	case syntax.IntervalFunction:
		return (*compiler).intervalCall
	case addInZone:
		return (*compiler).shiftInZone
	case intervalField, intervalTruncated, intervalFormatted:
		return (*compiler).intervalByName
	}
	if _, _, ok := conversionOf(name); ok {
		return (*compiler).conversion
	}
	return nil
}

// errNullArgument says that a constant argument is NULL, as a parameter is before it has a value.
var errNullArgument = errors.New("the argument is NULL")

// orNull turns errNullArgument into the value NULL.
func orNull(err error) (code, error) {
	if errors.Is(err, errNullArgument) {
		return constant(windows.Value{}), nil
	}
	return code{}, err
}

// constantArgument returns the value of an argument that must be a constant.
func (c *compiler) constantArgument(x *syntax.Call, i int, expected string) (windows.Value, error) {
	v, err := c.expr(x.Args[i])
	if err != nil {
		return windows.Value{}, err
	}
	if !v.constant() {
		return windows.Value{}, syntax.ErrorAt(x.Args[i].Position(), expected, "argument %d of %s is not a constant", i+1, strings.ToUpper(x.Name))
	}
	if value := v.value(); !value.IsNull() {
		return value, nil
	}
	return windows.Value{}, errNullArgument
}

// ofTime compiles a function of the time that is an operand of a call.
func (c *compiler) ofTime(x *syntax.Call, operand syntax.Expr, f func(windows.Tick) windows.Value) (code, error) {
	t, err := c.dateOperand(operand)
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		v := t.eval(e)
		switch {
		case v.IsNull():
			return v
		case isNumber(&v):
			return e.fail(x, v, "expected a datetime, but the value is a number; convert Unix seconds with TO_TIMESTAMP")
		}
		t, ok := e.datetime(x, &v)
		if !ok {
			return windows.Value{}
		}
		if v = f(t); v.Kind() == windows.Datetime && !inRange(v.Datetime()) {
			return e.overflow()
		}
		return v
	}, t), nil
}

// bucket is what a call of DATE_TRUNC, DATE_BIN or TIME_BUCKET does to its second argument.
type bucket struct {
	civil.Bucket
	zoneName string
}

func (c *compiler) bucketCall(x *syntax.Call) (code, error) {
	b, err := c.bucketOf(x)
	if err != nil {
		return orNull(err)
	}
	return c.ofTime(x, x.Args[1], func(t windows.Tick) windows.Value { return windows.DatetimeOf(b.Start(t)) })
}

// bucketOf reads the constant arguments of a call. After the time, they are an origin, an offset or a time zone.
func (c *compiler) bucketOf(x *syntax.Call) (b bucket, err error) {
	if err := syntax.CheckArgs(x, strings.ToUpper(x.Name), 2, 4); err != nil {
		return b, err
	}
	if b.Width, err = c.bucketWidth(x); err != nil {
		return b, err
	}
	b.Origin = civil.DefaultOrigin(b.Width)
	const expected = "a time zone, the time at which a bucket starts, or an interval by which all buckets are shifted"
	for i := 2; i < len(x.Args); i++ {
		v, err := c.constantArgument(x, i, expected)
		if err != nil {
			return b, err
		}
		origin, isTime := timeIn(v)
		zone, isZone := timezone.Find(v.Str())
		offset, isOffset := constantInterval(x.Args[i])
		switch {
		case isTime:
			b.Origin = civil.Local(origin, b.Zone)
		case isZone:
			b.Zone, b.zoneName = zone, v.Str()
		case isOffset:
			b.Origin, _ = offset.AddTo(b.Origin, nil) // any origin will do
		case v.Kind() == windows.String:
			return b, unknownZone(x.Args[i], v.Str())
		default:
			return b, syntax.ErrorAt(x.Args[i].Position(), expected, "%s cannot take %s", strings.ToUpper(x.Name), syntax.Clip(syntax.PrintExpr(x.Args[i])))
		}
	}
	return b, nil
}

func (c *compiler) bucketWidth(x *syntax.Call) (civil.Interval, error) {
	arg := x.Args[0]
	if syntax.EqualNames(x.Name, "DATE_TRUNC") {
		const units = "'second', 'minute', 'hour', 'day', 'week', 'month', 'quarter' or 'year'"
		v, err := c.constantArgument(x, 0, units)
		width, ok := civil.Unit(v.Str())
		if err == nil && !ok {
			err = syntax.ErrorOf(errkind.InvalidArgument, arg.Position(), units+", or TIME_BUCKET for other widths",
				"%s is not a unit of time", syntax.Clip(syntax.PrintExpr(arg)))
		}
		return width, err
	}
	i, err := c.interval(arg)
	if err != nil {
		return civil.Interval{}, err
	}
	if i.on != onNothing {
		return civil.Interval{}, syntax.ErrorAt(arg.Position(), intervalExamples, "the width of %s is not a constant", strings.ToUpper(x.Name))
	}
	width, ok := i.eval(&Env{})
	if !ok {
		return width, errNullArgument
	}
	if !width.IsWidth() {
		return width, syntax.ErrorAt(arg.Position(), "a positive interval of either months or shorter units", "%s cannot be the width of a bucket", syntax.Clip(syntax.PrintExpr(arg)))
	}
	return width, nil
}

// datePartCall compiles DATE_PART, which EXTRACT becomes.
func (c *compiler) datePartCall(x *syntax.Call) (code, error) {
	if err := syntax.CheckArgs(x, "DATE_PART", 2, 2); err != nil {
		return code{}, err
	}
	name, err := c.constantArgument(x, 0, civil.FieldNames)
	if err != nil {
		return orNull(err)
	}
	operand := x.Args[1]
	minus, subtracts := operand.(*syntax.BinaryExpr)
	if subtracts = subtracts && minus.Op == "-" && !isInterval(minus.Y); !subtracts && !isInterval(operand) {
		field := civil.Field(name.Str())
		if field == nil {
			return code{}, syntax.ErrorOf(errkind.InvalidArgument, x.Args[0].Position(), civil.FieldNames,
				"%s is not a part of a time", syntax.Clip(syntax.PrintExpr(x.Args[0])))
		}
		return c.ofTime(x, operand, func(t windows.Tick) windows.Value { return windows.FloatOf(field(t)) })
	}
	field := civil.IntervalField(name.Str())
	ofSeconds := slices.Contains([]string{"epoch", "day", "hour", "minute", "second"}, strings.TrimSuffix(strings.ToLower(name.Str()), "s"))
	if !ofSeconds {
		return code{}, syntax.ErrorOf(errkind.InvalidArgument, x.Args[0].Position(), "epoch, day, hour, minute or second",
			"%s is not a part of an interval", syntax.Clip(syntax.PrintExpr(x.Args[0])))
	}
	seconds, err := c.expr(operand)
	if err == nil && subtracts && !c.o.Finite { // elsewhere in a pipeline, times cannot be subtracted
		var sides []code
		if sides, err = c.exprs([]syntax.Expr{minus.X, minus.Y}); err == nil {
			seconds = difference(minus, sides[0], sides[1])
		}
	}
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		v := seconds.eval(e)
		if v.IsNull() {
			return v
		}
		length, ok := civil.FromSeconds(asFloat(&v))
		if !ok {
			return e.overflow()
		}
		return windows.FloatOf(field(civil.Elapsed(length.Ticks)))
	}, seconds), nil
}

// format reads the pattern that is the second argument of a call.
func (c *compiler) format(x *syntax.Call) (civil.Format, error) {
	pattern, err := c.constantArgument(x, 1, "a pattern such as 'YYYY-MM-DD HH24:MI'")
	if err != nil {
		return nil, err
	}
	f, err := civil.ParseFormat(pattern.Str())
	if err == nil && syntax.EqualNames(x.Name, "TO_TIMESTAMP") {
		err = f.CheckReadable(c.o.Postgres != nil)
	}
	if err == nil && len(pattern.Str()) > maxPattern {
		err = errors.New("the pattern is longer than " + decimal(maxPattern) + " bytes")
	}
	if err != nil {
		return nil, syntax.ErrorOf(errkind.Of(err), x.Args[1].Position(), "", "%v", err)
	}
	return f, nil
}

func (c *compiler) toChar(x *syntax.Call) (code, error) {
	if err := syntax.CheckArgs(x, "TO_CHAR", 2, 2); err != nil {
		return code{}, err
	}
	f, err := c.format(x)
	if err != nil {
		return orNull(err)
	}
	return c.ofTime(x, x.Args[0], func(t windows.Tick) windows.Value { return windows.StringOf(string(f.Append(nil, t))) })
}

// toTimestamp compiles TO_TIMESTAMP(seconds) and TO_TIMESTAMP(text, pattern).
func (c *compiler) toTimestamp(x *syntax.Call) (code, error) {
	if err := syntax.CheckArgs(x, "TO_TIMESTAMP", 1, 2); err != nil {
		return code{}, err
	}
	read := func(e *Env, v windows.Value) windows.Value {
		v = e.unquoted(v)
		seconds, ok := e.number(x, &v)
		if !ok {
			return windows.Value{}
		}
		if math.Abs(seconds) > civil.Seconds(windows.MaxTick) || !inRange(civil.Ticks(seconds)) {
			return e.failAs(errkind.NumberOutOfRange, x, v, "the number is out of range for Unix seconds; divide milliseconds by 1000.0")
		}
		return windows.DatetimeOf(civil.Ticks(seconds))
	}
	if len(x.Args) == 2 {
		f, err := c.format(x)
		if err != nil {
			return orNull(err)
		}
		lenient := c.o.Postgres != nil
		read = func(e *Env, v windows.Value) windows.Value {
			s, _ := e.text(x, &v)
			if t, ok := f.Parse(s, lenient); ok && s != "" {
				return windows.DatetimeOf(t)
			}
			return e.failAs(errkind.InvalidTime, x, v, "the value does not match the pattern")
		}
	}
	operand, err := c.expr(x.Args[0])
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		if v := operand.eval(e); !v.IsNull() {
			return read(e, v)
		}
		return windows.Value{}
	}, operand), nil
}
