package payload

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/avro"
)

// avroType is an Avro schema, prepared for conversion. A recursive schema has cycles.
type avroType struct {
	kind    avroKind
	logical avroLogical
	// size is the length of a fixed type, and scale is the number of a decimal's places.
	size, scale int
	perSecond   int64       // units of a timestamp or a time of day
	fields      []avroField // of a record
	// members are the branches of a union, or the one type of the values in an array or a map.
	members []*avroType
	symbols [][]byte // the JSON of an enum's symbols
}

type avroField struct {
	name   string
	prefix []byte // the JSON before the field's value
	*avroType
}

// avroKind says how a value is encoded.
type avroKind uint8

const (
	avroNull avroKind = iota
	avroBoolean
	avroInt
	avroLong
	avroFloat
	avroDouble
	avroString
	avroBytes
	avroFixed
	avroEnum
	avroRecord
	avroArray
	avroMap
	avroUnion
)

var avroKinds = map[string]avroKind{
	"null": avroNull, "boolean": avroBoolean, "int": avroInt, "long": avroLong, "float": avroFloat, "double": avroDouble,
	"string": avroString, "bytes": avroBytes, "fixed": avroFixed, "enum": avroEnum,
	"record": avroRecord, "error": avroRecord, "array": avroArray, "map": avroMap, "union": avroUnion,
}

// avroLogical says what an encoded value stands for.
type avroLogical uint8

const (
	avroPlain avroLogical = iota
	avroDate
	avroTimeOfDay
	avroTimestamp
	avroDecimal
	avroBigDecimal      // bytes that hold the digits and the scale
	avroVariableDecimal // Debezium's record with the scale and the digits
	avroUUID
	avroDuration
)

// avroLogicals has the logical types by their names. Debezium marks its times with the attribute
// connect.name instead. As Avro requires, a logical type on another kind of value is ignored.
var avroLogicals = map[string]struct {
	kind      avroKind
	logical   avroLogical
	perSecond int64
}{
	"date":                            {avroInt, avroDate, 0},
	"time-millis":                     {avroInt, avroTimeOfDay, 1e3},
	"time-micros":                     {avroLong, avroTimeOfDay, 1e6},
	"timestamp-millis":                {avroLong, avroTimestamp, 1e3},
	"timestamp-micros":                {avroLong, avroTimestamp, 1e6},
	"timestamp-nanos":                 {avroLong, avroTimestamp, 1e9},
	"local-timestamp-millis":          {avroLong, avroTimestamp, 1e3},
	"local-timestamp-micros":          {avroLong, avroTimestamp, 1e6},
	"local-timestamp-nanos":           {avroLong, avroTimestamp, 1e9},
	"big-decimal":                     {avroBytes, avroBigDecimal, 0},
	"io.debezium.time.Date":           {avroInt, avroDate, 0},
	"io.debezium.time.Time":           {avroInt, avroTimeOfDay, 1e3},
	"io.debezium.time.MicroTime":      {avroLong, avroTimeOfDay, 1e6},
	"io.debezium.time.Timestamp":      {avroLong, avroTimestamp, 1e3},
	"io.debezium.time.MicroTimestamp": {avroLong, avroTimestamp, 1e6},
	"io.debezium.time.NanoTimestamp":  {avroLong, avroTimestamp, 1e9},
}

// compileAvro prepares a schema. The references define named types, each before its first use.
func compileAvro(text string, references ...Reference) (*avroType, error) {
	var cache avro.SchemaCache
	for _, r := range references {
		if _, err := parseAvro(&cache, r.Text); err != nil {
			return nil, fmt.Errorf("the referenced Avro schema %.200q is invalid: %.300s", r.Name, err.Error())
		}
	}
	schema, err := parseAvro(&cache, text)
	if err != nil {
		return nil, fmt.Errorf("the Avro schema is invalid: %.300s", err.Error())
	}
	b := avroBuilder{named: map[string]*avroType{}}
	t := b.build(schema.Root(), "")
	switch {
	case b.err != nil:
		return nil, b.err
	case t.kind != avroRecord && t.kind != avroMap && t.kind != avroUnion:
		return nil, errors.New("the Avro schema describes a single value or an array; a pipeline needs a record with named fields")
	}
	return t, nil
}

// avroBuilder prepares each named type once, however often the schema uses the type.
type avroBuilder struct {
	named map[string]*avroType // by full name
	err   error
}

func (b *avroBuilder) build(n *avro.SchemaNode, namespace string) *avroType {
	kind, known := avroKinds[n.Type]
	if !known {
		t := cmp.Or(b.named[avroFullName(namespace, n.Type)], b.named[strings.TrimPrefix(n.Type, ".")])
		if t == nil {
			b.err, t = fmt.Errorf("the Avro schema uses the type %.200q before it defines that type", n.Type), &avroType{}
		}
		return t
	}
	t := &avroType{kind: kind, size: n.Size}
	name := ""
	if kind == avroRecord || kind == avroEnum || kind == avroFixed {
		name = avroFullName(n.Namespace, n.Name)
		b.named[name], namespace = t, name[:max(strings.LastIndexByte(name, '.'), 0)]
	}
	switch kind {
	case avroRecord:
		for i := range n.Fields {
			t.fields = append(t.fields, b.field(&n.Fields[i], i, namespace))
		}
	case avroArray:
		t.members = []*avroType{b.build(n.Items, namespace)}
	case avroMap:
		t.members = []*avroType{b.build(n.Values, namespace)}
	case avroUnion:
		for i := range n.Branches {
			t.members = append(t.members, b.build(&n.Branches[i], namespace))
		}
	case avroEnum:
		for _, symbol := range n.Symbols {
			t.symbols = append(t.symbols, appendString(nil, symbol))
		}
	}
	setLogical(t, n, name)
	return t
}

func (b *avroBuilder) field(f *avro.SchemaField, i int, namespace string) avroField {
	var prefix []byte
	if i > 0 {
		prefix = []byte(",")
	}
	return avroField{name: f.Name, prefix: append(appendString(prefix, f.Name), ':'), avroType: b.build(&f.Type, namespace)}
}

func setLogical(t *avroType, n *avro.SchemaNode, name string) {
	connectName, _ := n.Props["connect.name"].(string)
	scale, err := strconv.ParseInt(fmt.Sprint(n.Props[laxScale]), 10, 32)
	switch l, known := avroLogicals[cmp.Or(n.LogicalType, connectName)]; {
	case known && l.kind == t.kind:
		t.logical, t.perSecond = l.logical, l.perSecond
	case err == nil && (t.kind == avroBytes || t.kind == avroFixed):
		t.logical, t.scale = avroDecimal, int(scale)
	case n.LogicalType == "uuid" && t.kind == avroFixed && t.size == 16:
		t.logical = avroUUID
	case n.LogicalType == "duration" && t.kind == avroFixed && t.size == 12:
		t.logical = avroDuration
	case name == "io.debezium.data.VariableScaleDecimal" && len(t.fields) == 2 && t.fields[0].kind == avroInt && t.fields[1].kind == avroBytes:
		t.logical = avroVariableDecimal
	}
}

func avroFullName(namespace, name string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}
