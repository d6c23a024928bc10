package syntax

import (
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// plainTypes are the types without an argument.
var plainTypes = map[string]windows.Kind{
	"BIGINT": windows.Bigint, "FLOAT": windows.Float, "DATETIME": windows.Datetime,
	"BIT": windows.Bit, "RECORD": windows.Record, "ARRAY": windows.Array,
}

// otherTypes are types of other dialects, with the one to write instead in CREATE TABLE.
var otherTypes = map[string]windows.Kind{
	"INT": windows.Bigint, "INTEGER": windows.Bigint, "SMALLINT": windows.Bigint, "TINYINT": windows.Bigint, "LONG": windows.Bigint,
	"REAL": windows.Float, "DOUBLE": windows.Float, "DECIMAL": windows.Float, "NUMERIC": windows.Float,
	"CHAR": windows.String, "NCHAR": windows.String, "VARCHAR": windows.String, "NVARCHAR": windows.String,
	"TEXT": windows.String, "NTEXT": windows.String, "STRING": windows.String,
	"DATE": windows.Datetime, "DATETIME2": windows.Datetime, "SMALLDATETIME": windows.Datetime,
	"DATETIMEOFFSET": windows.Datetime, "TIMESTAMP": windows.Datetime,
	"BOOL": windows.Bit, "BOOLEAN": windows.Bit, "JSON": windows.Record, "OBJECT": windows.Record,
}

// typeName reads the type of a column. The language has one type
// of each sort, so nvarchar has no length but max.
func (p *parser) typeName() (windows.Kind, error) {
	const all = "bigint, float, nvarchar(max), datetime, bit, record or array"
	t := p.peek()
	word := t.Upper()
	if k, ok := plainTypes[word]; ok {
		p.at++
		return k, nil
	}
	if word == "NVARCHAR" && p.ahead(1).Is("(") && p.ahead(2).Upper() == "MAX" && p.ahead(3).Is(")") {
		p.at += 4
		return windows.String, nil
	}
	k, ok := otherTypes[word]
	if !ok {
		return k, p.unexpected(all)
	}
	name := strings.ToLower(t.Text)
	p.at++
	if p.isSymbol("(") {
		open := p.at
		if !p.leave(open) {
			return k, p.unexpected(all)
		}
		name += "(…)"
	}
	p.report(ErrorOf(errkind.NotSupported, t.Pos, k.String()+" (the types are "+all+")", "the type %s is not supported", name))
	return k, nil
}
