package syntax

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// CastTypes are the names of types in a cast, from several dialects.
var CastTypes = map[string]Type{
	"INT": TypeInteger, "INTEGER": TypeInteger, "SMALLINT": TypeInteger, "TINYINT": TypeInteger, "INT2": TypeInteger, "INT4": TypeInteger,
	"BIGINT": TypeBigint, "INT8": TypeBigint, "LONG": TypeBigint, "NUMERIC": TypeNumeric, "DECIMAL": TypeNumeric,
	"FLOAT": TypeDouble, "FLOAT4": TypeDouble, "FLOAT8": TypeDouble, "REAL": TypeDouble, "DOUBLE": TypeDouble,
	"TEXT": TypeText, "VARCHAR": TypeText, "NVARCHAR": TypeText, "CHAR": TypeText, "NCHAR": TypeText, "CHARACTER": TypeText,
	"NTEXT": TypeText, "STRING": TypeText, "NAME": TypeText, "UUID": TypeText,
	"DATETIME": TypeTimestamp, "DATETIME2": TypeTimestamp, "DATETIMEOFFSET": TypeTimestamp, "TIMESTAMPTZ": TypeTimestamp,
	"TIMESTAMP": TypeLocalTimestamp, "DATE": TypeDate, "TIME": TypeTime, "INTERVAL": TypeInterval,
	"BIT": TypeBoolean, "BOOL": TypeBoolean, "BOOLEAN": TypeBoolean, "JSON": TypeJSON, "JSONB": TypeJSON,
}

// catalogTypes are the further names of types in PostgreSQL's dialect.
var catalogTypes = map[string]Type{
	"BPCHAR": TypeText, "OID": TypeOID, "REGCLASS": TypeRegclass, "REGTYPE": TypeRegtype, "REGPROC": TypeRegproc,
	"REGPROCEDURE": TypeRegproc, "REGNAMESPACE": TypeRegnamespace, "REGROLE": TypeRegrole,
}

// castTarget is the type after :: or AS.
type castTarget struct {
	Type
	kind windows.Kind // of the values
	// size is the length of a text or the decimals of a number or a time, and nil if there is no such limit.
	size *IntLit
}

// castType reads the type of a cast.
func (p *parser) castType() (to castTarget, err error) {
	if p.postgres && p.is("PG_CATALOG") && p.ahead(1).Is(".") {
		p.at += 2
	}
	t := p.peek()
	word := t.Upper()
	to.Type = CastTypes[word]
	if p.postgres && isName(t) {
		word = strings.ToUpper(t.Text)
		to.Type = cmp.Or(CastTypes[word], catalogTypes[word])
		if t.Kind != TokenName && word == "CHAR" {
			to.Type = TypeChar
		}
	}
	to.kind = cmp.Or(plainTypes[word], to.Kind())
	if to.Type == TypeUnknown && to.kind == windows.Null {
		return to, p.unexpected("a type such as bigint, float, text, timestamp, date, boolean, record or array")
	}
	p.at++
	_ = word == "DOUBLE" && p.word("PRECISION") || word == "CHARACTER" && p.word("VARYING")
	unlimited := p.isSymbol("(") && p.ahead(1).Upper() == "MAX" && p.ahead(2).Is(")")
	if plainTypes[word] == windows.Null && !(word == "NVARCHAR" && unlimited) {
		p.Borrows = true
	}
	if unlimited {
		p.at += 3
	} else if plainTypes[word] == windows.Null && p.symbol("(") {
		if to.size, err = p.typeSize(to.Type); err != nil {
			return to, err
		}
	}
	if word == "TIMESTAMP" && p.words("WITH", "TIME") {
		to.Type, err = TypeTimestamp, p.need("ZONE")
	} else if p.words("WITHOUT", "TIME") {
		err = p.need("ZONE")
	}
	if p.postgres && to.Type == TypeInterval && slices.Contains(intervalFields, p.peek().Upper()) {
		return to, Unsupported(p.peek().Pos, "a cast to an interval with fields", "use date_trunc")
	}
	if p.isSymbol("[") && p.ahead(1).Is("]") {
		p.at += 2
		return castTarget{Type: to.Array(), kind: windows.Array}, err
	}
	if to.Type == TypeTime && !p.finite {
		return to, ErrorOf(errkind.NotSupported, t.Pos, "EXTRACT(hour FROM …)", "the type time is not supported in a pipeline")
	}
	return to, err
}

// typeSize reads the numbers in the brackets after a type, and returns the one that limits its values.
func (p *parser) typeSize(of Type) (*IntLit, error) {
	n, err := p.integer("a length", false)
	if err == nil && of == TypeNumeric {
		if n.N = 0; p.symbol(",") {
			n, err = p.integer("a number of decimals", false)
		}
	}
	if err != nil {
		return nil, err
	}
	if (of == TypeTime || (of == TypeInterval && p.postgres)) && n.N < microsecondDigits {
		return nil, ErrorAt(n.Pos, "date_trunc('second', x)::"+of.String(), "the type %s does not take a precision", of)
	}
	if of != TypeNumeric && of != TypeText && (!of.IsTime() || of == TypeDate || n.N >= microsecondDigits) {
		return nil, p.needSymbol(")")
	}
	return &n, p.needSymbol(")")
}

// cast reads CAST(x AS type) or TRY_CAST(x AS type).
func (p *parser) cast(try bool) (Expr, error) {
	at := p.take().Pos
	p.at++
	x, err := p.expr()
	if err != nil {
		return nil, err
	}
	if err := p.need("AS"); err != nil {
		return nil, err
	}
	to, err := p.castType()
	if err != nil {
		return nil, err
	}
	var y Expr
	switch {
	case to.kind == windows.Bigint && (try || !p.postgres): // as in T-SQL, the fraction is cut off
		y = &CastExpr{at, x, to.kind, try}
	case try && (to.Type == TypeTime || to.Type == TypeInterval || to.Type == TypeJSON):
		return nil, ErrorAt(at, "CAST", "TRY_CAST cannot convert to %s", to.Type)
	case try:
		if y = (&CastExpr{at, x, to.kind, true}); to.Type == TypeDate || to.size != nil {
			y = p.converted(at, y, to)
		}
	default:
		y = p.converted(at, x, to)
	}
	if p.postgres {
		p.labels[y] = cmp.Or(p.labelOf(x), to.Type.label())
	}
	return y, p.needSymbol(")")
}

// convertedByCall are the types to which :: converts differently from a CAST to their kind.
var convertedByCall = []Type{TypeInteger, TypeBigint, TypeDate, TypeTime, TypeJSON}

// Conversion returns the name of the call that converts to a type.
func Conversion(to Type) string { return "::" + to.String() }

// TypeNamed is the inverse of [Type.String], and ignores case.
func TypeNamed(name string) (Type, bool) {
	for t := range typeInfos {
		if EqualNames(typeInfos[t].name, name) {
			return Type(t), true
		}
	}
	return TypeUnknown, false
}

// converted returns x::type.
func (p *parser) converted(at Pos, x Expr, to castTarget) (y Expr) {
	switch {
	case to.Type == TypeInterval:
		y = CallOf(at, IntervalFunction, x)
	case to.kind == windows.Array && p.postgres && !to.IsArray(): // ANY reads the elements
		return x
	case to.Type == TypeText && !p.postgres && isDate(x):
		y = CallOf(at, "TO_CHAR", x, TextAt(at, "YYYY-MM-DD"))
	case to.Type != TypeUnknown && (p.postgres || slices.Contains(convertedByCall, to.Type)):
		y = CallOf(at, Conversion(to.Type), x)
	default:
		y = &CastExpr{at, x, to.kind, false}
	}
	if to.size == nil {
		return y
	}
	size := &Literal{Pos: to.size.Pos, Value: windows.BigintOf(to.size.N)}
	if to.Type == TypeText {
		return CallOf(at, "LEFT", y, size)
	}
	if to.IsTime() {
		return roundedTime(at, y, to.size.N)
	}
	return CallOf(at, roundDecimalName(p.postgres), y, size)
}

// FieldText is the name of the call that gives the text of a field as it was sent.
const FieldText = "AS text"

// memberText returns the text of a member for ->>.
func (p *parser) memberText(at Pos, x Expr) Expr {
	if p.finite { // a stored pipeline keeps 1 for true
		x = CallOf(at, FieldText, x)
	}
	if p.postgres {
		return x
	}
	return &CastExpr{at, x, windows.String, false}
}

func isDate(x Expr) bool {
	f, ok := x.(*Call)
	return ok && f.Name == Conversion(TypeDate)
}

// microsecondDigits is the precision of PostgreSQL's times.
const microsecondDigits = 6

// roundedTime rounds a time to fewer than microsecondDigits decimals of a second.
func roundedTime(at Pos, t Expr, decimals int64) Expr {
	step := 1_000_000 / int(math.Pow10(int(decimals)))
	interval := func(n int) Expr { return CallOf(at, IntervalFunction, TextAt(at, strconv.Itoa(n)+" microseconds")) }
	return CallOf(at, "TIME_BUCKET", interval(step), &BinaryExpr{at, "+", t, interval(step / 2)})
}

// roundDecimalName returns the function that rounds to decimals. Only a name of the dialect can be printed
// and read again, as that of a pipeline must be.
func roundDecimalName(postgres bool) string {
	if postgres {
		return RoundDecimal
	}
	return "ROUND"
}
