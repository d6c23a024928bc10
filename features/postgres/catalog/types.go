package catalog

import "github.com/gemello/gemello/sql/syntax"

// pgType is a type of PostgreSQL.
type pgType struct {
	oid, array    uint32
	name, sqlName string // as in pg_type, and as in information_schema
	length        int    // in bytes, or -1
}

// pgTypes has PostgreSQL's type for each [syntax.Type].
var pgTypes = [...]pgType{
	syntax.TypeUnknown:        {25, 1009, "text", "text", -1},
	syntax.TypeBoolean:        {16, 1000, "bool", "boolean", 1},
	syntax.TypeInteger:        {23, 1007, "int4", "integer", 4},
	syntax.TypeBigint:         {20, 1016, "int8", "bigint", 8},
	syntax.TypeNumeric:        {701, 1022, "float8", "double precision", 8},
	syntax.TypeDouble:         {701, 1022, "float8", "double precision", 8},
	syntax.TypeText:           {25, 1009, "text", "text", -1},
	syntax.TypeDate:           {1082, 1182, "date", "date", 4},
	syntax.TypeLocalTimestamp: {1114, 1115, "timestamp", "timestamp without time zone", 8},
	syntax.TypeTimestamp:      {1184, 1185, "timestamptz", "timestamp with time zone", 8},
	syntax.TypeTime:           {1083, 1183, "time", "time without time zone", 8},
	syntax.TypeInterval:       {1186, 1187, "interval", "interval", 16},
	syntax.TypeJSON:           {114, 199, "json", "json", -1},
}

// TypeOID returns the OID by which a type is announced.
func TypeOID(t syntax.Type) uint32 { return pgTypes[t].oid }
