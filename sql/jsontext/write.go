package jsontext

import (
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// AppendValue writes a value as JSON: bigints as numbers, floats in the
// shortest form that reads back the same, datetimes as strings (semantics
// 6.8).
func AppendValue(dst []byte, v *windows.Value) []byte {
	switch v.Kind() {
	case windows.Bigint:
		return appendInt(dst, v.Bigint())
	case windows.Float:
		return AppendFloat(dst, v.Float())
	case windows.String:
		return AppendQuoted(dst, v.Str())
	case windows.Datetime:
		dst = append(dst, '"')
		dst = civil.AppendDatetime(dst, v.Datetime())
		return append(dst, '"')
	case windows.Bit:
		return strconv.AppendBool(dst, v.Bit())
	case windows.Record:
		dst = append(dst, '{')
		if o := v.Record(); o != nil {
			for i := range o.Fields {
				if i > 0 {
					dst = append(dst, ',')
				}
				dst = AppendQuoted(dst, o.Fields[i].Name)
				dst = append(dst, ':')
				dst = AppendValue(dst, &o.Fields[i].Value)
			}
		}
		return append(dst, '}')
	case windows.Array:
		dst = append(dst, '[')
		a := v.Array()
		for i := range a {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = AppendValue(dst, &a[i])
		}
		return append(dst, ']')
	}
	return append(dst, "null"...)
}

const hexDigits = "0123456789abcdef"

// AppendQuoted writes a JSON string. Bytes that are no UTF-8 become U+FFFD.
func AppendQuoted(dst []byte, s string) []byte {
	dst = append(dst, '"')
	from := 0
	for i := PlainPrefix(unsafe.Slice(unsafe.StringData(s), len(s))); i < len(s); {
		c := s[i]
		if c >= utf8.RuneSelf {
			r, n := utf8.DecodeRuneInString(s[i:])
			if r == utf8.RuneError && n == 1 {
				dst = append(dst, s[from:i]...)
				dst = append(dst, "\uFFFD"...)
				from = i + 1
			}
			i += n
			continue
		}
		if c >= ' ' && c != '"' && c != '\\' {
			i++
			continue
		}
		dst = append(dst, s[from:i]...)
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		default:
			dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		}
		i++
		from = i
	}
	dst = append(dst, s[from:]...)
	return append(dst, '"')
}

// AppendString appends text as a JSON string. Bytes that are not UTF-8 become U+FFFD.
func AppendString(dst, text []byte) []byte {
	return AppendQuoted(dst, unsafe.String(unsafe.SliceData(text), len(text)))
}

// AppendText writes a value as nvarchar: a string as it is, bits as 1 and 0,
// everything else as in a result row.
func AppendText(dst []byte, v *windows.Value) []byte {
	switch v.Kind() {
	case windows.String:
		return append(dst, v.Str()...)
	case windows.Datetime:
		return civil.AppendDatetime(dst, v.Datetime())
	case windows.Bit:
		if v.Bit() {
			return append(dst, '1')
		}
		return append(dst, '0')
	}
	return AppendValue(dst, v)
}
