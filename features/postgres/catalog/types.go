package catalog

import "github.com/gemello/gemello/sql"

// pgType is a type of PostgreSQL.
type pgType struct {
	oid, array    uint32
	name, sqlName string // as in pg_type, and as in information_schema
	length        int    // in bytes, or -1
}

// pgTypes has PostgreSQL's type for each [sql.Type].
var pgTypes = [...]pgType{
	sql.TypeUnknown:        {25, 1009, "text", "text", -1},
	sql.TypeBoolean:        {16, 1000, "bool", "boolean", 1},
	sql.TypeInteger:        {23, 1007, "int4", "integer", 4},
	sql.TypeBigint:         {20, 1016, "int8", "bigint", 8},
	sql.TypeNumeric:        {701, 1022, "float8", "double precision", 8},
	sql.TypeDouble:         {701, 1022, "float8", "double precision", 8},
	sql.TypeText:           {25, 1009, "text", "text", -1},
	sql.TypeDate:           {1082, 1182, "date", "date", 4},
	sql.TypeLocalTimestamp: {1114, 1115, "timestamp", "timestamp without time zone", 8},
	sql.TypeTimestamp:      {1184, 1185, "timestamptz", "timestamp with time zone", 8},
	sql.TypeTime:           {1083, 1183, "time", "time without time zone", 8},
	sql.TypeInterval:       {1186, 1187, "interval", "interval", 16},
	sql.TypeJSON:           {114, 199, "json", "json", -1},
}

// TypeOID returns the OID by which a type is announced.
func TypeOID(t sql.Type) uint32 { return pgTypes[t].oid }
