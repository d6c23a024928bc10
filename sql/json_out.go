package sql

import (
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// appendJSON writes a value as JSON: bigints as numbers, floats in the
// shortest form that reads back the same, datetimes as strings (semantics
// 6.8).
func appendJSON(dst []byte, v *windows.Value) []byte {
	switch v.Kind() {
	case windows.Bigint:
		return appendInt(dst, v.Bigint())
	case windows.Float:
		return appendFloat(dst, v.Float())
	case windows.String:
		return appendQuoted(dst, v.Str())
	case windows.Datetime:
		dst = append(dst, '"')
		dst = appendDatetime(dst, v.Datetime())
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
				dst = appendQuoted(dst, o.Fields[i].Name)
				dst = append(dst, ':')
				dst = appendJSON(dst, &o.Fields[i].Value)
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
			dst = appendJSON(dst, &a[i])
		}
		return append(dst, ']')
	}
	return append(dst, "null"...)
}

const hexDigits = "0123456789abcdef"

// appendQuoted writes a JSON string. Bytes that are no UTF-8 become U+FFFD.
func appendQuoted(dst []byte, s string) []byte {
	dst = append(dst, '"')
	from := 0
	for i := plainPrefix(unsafe.Slice(unsafe.StringData(s), len(s))); i < len(s); {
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
