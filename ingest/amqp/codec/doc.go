// Package codec encodes and decodes AMQP 1.0 values, frame bodies and message sections. It does
// not handle connections.
//
// Each frame is decoded field by field into its own struct type. Data without a fixed
// structure, such as annotations and filters, is decoded into these Go types:
//
//	null        nil                 binary      []byte
//	boolean     bool                string      string
//	ubyte…ulong uint8…uint64        symbol      Symbol
//	byte…long   int8…int64          list        []any
//	float       float32             array       Array
//	double      float64             map         Map
//	char        Char                described   *Described
//	timestamp   Timestamp           decimals    Decimal
//	uuid        UUID
//
// Untrusted input cannot make the decoder use more memory or stack than a fixed multiple of the
// input's length. Element counts are checked against the remaining bytes, and the nesting depth
// and the number of values are limited.
package codec
