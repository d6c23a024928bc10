package codec

import (
	"fmt"
	"math"
)

// AppendUint writes a uint.
func AppendUint(b []byte, v uint32) []byte {
	switch {
	case v == 0:
		return append(b, codeUint0)
	case v < 256:
		return append(b, codeSmallUint, byte(v))
	}
	return be.AppendUint32(append(b, codeUint), v)
}

// AppendUlong writes a ulong.
func AppendUlong(b []byte, v uint64) []byte {
	switch {
	case v == 0:
		return append(b, codeUlong0)
	case v < 256:
		return append(b, codeSmallUlong, byte(v))
	}
	return be.AppendUint64(append(b, codeUlong), v)
}

// AppendBool writes a boolean.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, codeTrue)
	}
	return append(b, codeFalse)
}

// AppendBinary writes bytes.
func AppendBinary(b, v []byte) []byte {
	return append(appendLength(b, codeBinary8, codeBinary32, len(v)), v...)
}

// AppendString writes a string.
func AppendString(b []byte, v string) []byte {
	return append(appendLength(b, codeString8, codeString32, len(v)), v...)
}

// AppendSymbol writes a symbol.
func AppendSymbol(b []byte, v Symbol) []byte {
	return append(appendLength(b, codeSymbol8, codeSymbol32, len(v)), v...)
}

func appendLong(b []byte, v int64) []byte {
	if v == int64(int8(v)) {
		return append(b, codeSmallLong, byte(v))
	}
	return be.AppendUint64(append(b, codeLong), uint64(v))
}

func appendLength(b []byte, small, large byte, n int) []byte {
	if n < 256 {
		return append(b, small, byte(n))
	}
	return be.AppendUint32(append(b, large), uint32(n))
}

// Append writes a value of one of the types that the package's description
// names, and an int as a long. Another type is a fault of the caller and panics.
func Append(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, codeNull)
	case bool:
		return AppendBool(b, v)
	case uint8:
		return append(b, codeUbyte, v)
	case uint16:
		return be.AppendUint16(append(b, codeUshort), v)
	case uint32:
		return AppendUint(b, v)
	case uint64:
		return AppendUlong(b, v)
	case int8:
		return append(b, codeByte, byte(v))
	case int16:
		return be.AppendUint16(append(b, codeShort), uint16(v))
	case int32:
		if v == int32(int8(v)) {
			return append(b, codeSmallInt, byte(v))
		}
		return be.AppendUint32(append(b, codeInt), uint32(v))
	case int:
		return Append(b, int64(v))
	case int64:
		return appendLong(b, v)
	case float32:
		return be.AppendUint32(append(b, codeFloat), math.Float32bits(v))
	case float64:
		return be.AppendUint64(append(b, codeDouble), math.Float64bits(v))
	case Char:
		return be.AppendUint32(append(b, codeChar), uint32(v))
	case Timestamp:
		return be.AppendUint64(append(b, codeTimestamp), uint64(v))
	case UUID:
		return append(append(b, codeUUID), v[:]...)
	case []byte:
		return AppendBinary(b, v)
	case string:
		return AppendString(b, v)
	case Symbol:
		return AppendSymbol(b, v)
	}
	return appendCompound(b, v)
}

func appendCompound(b []byte, v any) []byte {
	switch v := v.(type) {
	case Decimal:
		code, ok := map[int]byte{4: codeDecimal32, 8: codeDecimal64, 16: codeDecimal128}[len(v)]
		if !ok {
			panic(fmt.Sprintf("codec: cannot encode an AMQP decimal of %d bytes", len(v)))
		}
		return append(append(b, code), v...)
	case *Described:
		return Append(Append(append(b, codeDescribed), v.Descriptor), v.Value)
	case []any:
		if len(v) == 0 {
			return append(b, codeList0)
		}
		b, at := begin(b, codeList32)
		for _, e := range v {
			b = Append(b, e)
		}
		return end(b, at, len(v))
	case Map:
		b, at := begin(b, codeMap32)
		for _, p := range v {
			b = Append(Append(b, p.Key), p.Value)
		}
		return end(b, at, 2*len(v))
	case Array: // what was read and is sent back: only symbols come as arrays there
		symbols := make([]Symbol, 0, len(v))
		for _, e := range v {
			if s, ok := e.(Symbol); ok {
				symbols = append(symbols, s)
			}
		}
		if len(symbols) < len(v) {
			return appendCompound(b, []any(v))
		}
		return appendCompound(b, symbols)
	case []string:
		b, at := begin(b, codeArray32)
		b = append(b, codeString32)
		for _, s := range v {
			b = append(be.AppendUint32(b, uint32(len(s))), s...)
		}
		return end(b, at, len(v))
	case []Symbol:
		b, at := begin(b, codeArray32)
		b = append(b, codeSymbol32)
		for _, s := range v {
			b = append(be.AppendUint32(b, uint32(len(s))), s...)
		}
		return end(b, at, len(v))
	}
	panic(fmt.Sprintf("codec: cannot encode the Go type %T as AMQP", v))
}

// begin starts a compound value, whose size and count follow when it is known;
// at is where they stand.
func begin(b []byte, code byte) (after []byte, at int) {
	b = append(b, code)
	return append(b, 0, 0, 0, 0, 0, 0, 0, 0), len(b)
}

func end(b []byte, at, count int) []byte {
	be.PutUint32(b[at:], uint32(len(b)-at-4))
	be.PutUint32(b[at+4:], uint32(count))
	return b
}
