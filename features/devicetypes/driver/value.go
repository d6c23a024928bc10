package driver

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// AppendValue converts a value to the type of a field, and appends it as JSON. If the value does not
// fit, AppendValue returns dst unchanged with the kind of the problem.
func AppendValue(dst []byte, f *definition.Field, v windows.Value) ([]byte, device.ProblemKind) {
	switch f.Kind {
	case definition.Boolean:
		if b, ok := booleanOf(v); ok {
			return strconv.AppendBool(dst, b), ""
		}
	case definition.Text:
		if kind := v.Kind(); kind == windows.String || kind == windows.Datetime {
			return jsontext.AppendValue(dst, &v), ""
		} else if isNumber(&v) || kind == windows.Bit {
			return append(jsontext.AppendValue(append(dst, '"'), &v), '"'), ""
		}
	case definition.Point:
		return appendPoint(dst, v)
	default:
		return appendNumber(dst, f, v)
	}
	return dst, WrongType
}

// fitsAsWritten reports whether a valid JSON value can be copied into a reading without a conversion. It
// may report false for a value that fits.
func fitsAsWritten(f *definition.Field, json []byte) bool {
	const maxDigits = 15 // of a number that a float holds exactly
	switch f.Kind {
	case definition.Text:
		return json[0] == '"'
	case definition.Boolean:
		return json[0] == 't' || json[0] == 'f'
	case definition.Point:
		return false
	}
	digits, scale, fraction := 0.0, 1.0, false
	for _, c := range json[:min(len(json), maxDigits)] {
		switch {
		case c-'0' <= 9:
			if digits = 10*digits + float64(c-'0'); fraction {
				scale *= 10
			}
		case c == '.':
			fraction = true
		case c == '-':
			scale = -1
		default:
			return false
		}
	}
	return len(json) <= maxDigits && fraction == (f.Kind == definition.Number) && inRange(f, digits/scale)
}

// isDecimal reports whether text is a short JSON number without an exponent.
func isDecimal(text []byte) bool {
	whole, fraction, hasPoint := bytes.Cut(bytes.TrimPrefix(text, []byte("-")), []byte("."))
	_, wholeOK := wholeNumber(whole)
	_, fractionOK := wholeNumber(fraction)
	return wholeOK && (whole[0] != '0' || len(whole) == 1) && fractionOK == hasPoint
}

// wholeNumber reads up to 18 digits, which cannot overflow.
func wholeNumber(digits []byte) (n int64, ok bool) {
	for _, c := range digits {
		if c-'0' > 9 {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return n, len(digits) > 0 && len(digits) <= 18
}

func inRange(f *definition.Field, n float64) bool {
	return (f.Min == nil || n >= *f.Min) && (f.Max == nil || n <= *f.Max)
}

func isNumber(v *windows.Value) bool { return v.Kind() == windows.Bigint || v.Kind() == windows.Float }

// numberOf returns a number that may be in a string, both as a value and as a float.
func numberOf(v windows.Value) (_ windows.Value, _ float64, ok bool) {
	if v.Kind() == windows.String {
		if v, ok = windows.ParseNumber(strings.TrimSpace(v.Str())); !ok {
			return v, 0, false
		}
	}
	switch v.Kind() {
	case windows.Bigint:
		return v, float64(v.Bigint()), true
	case windows.Float:
		return v, v.Float(), !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0)
	}
	return v, 0, false
}

func appendNumber(dst []byte, f *definition.Field, v windows.Value) ([]byte, device.ProblemKind) {
	v, n, ok := numberOf(v)
	if f.Kind == definition.Integer {
		if whole := math.Round(n); v.Kind() == windows.Float && math.Abs(n-whole) < 1e-9 { // such as 0.3 / 0.1
			v, n = windows.WholeAsBigint(windows.FloatOf(whole)), whole
		}
		ok = ok && v.Kind() == windows.Bigint
	}
	switch {
	case !ok:
		return dst, WrongType
	case !inRange(f, n):
		return dst, OutOfRange
	case f.Kind == definition.Integer:
		return jsontext.AppendValue(dst, &v), ""
	}
	return appendFloat(dst, n), ""
}

// appendFloat appends a number that SQL reads as a float, even if it is whole.
func appendFloat(dst []byte, n float64) []byte {
	v, from := windows.FloatOf(n), len(dst)
	if dst = jsontext.AppendValue(dst, &v); n == math.Trunc(n) && !bytes.ContainsAny(dst[from:], ".eE") {
		dst = append(dst, '.', '0')
	}
	return dst
}

func booleanOf(v windows.Value) (b, ok bool) {
	switch v.Kind() {
	case windows.Bit:
		return v.Bit(), true
	case windows.String:
		switch text := strings.TrimSpace(v.Str()); {
		case strings.EqualFold(text, "on"), strings.EqualFold(text, "true"):
			return true, true
		case strings.EqualFold(text, "off"), strings.EqualFold(text, "false"):
			return false, true
		}
	}
	_, n, ok := numberOf(v)
	return n == 1, ok && (n == 0 || n == 1)
}

// appendPoint appends a GeoJSON point, which the functions for shapes take.
func appendPoint(dst []byte, v windows.Value) ([]byte, device.ProblemKind) {
	latitude, longitude := coordinatesOf(v)
	_, lat, hasLat := numberOf(latitude)
	_, lon, hasLon := numberOf(longitude)
	switch {
	case !hasLat || !hasLon:
		return dst, WrongType
	case math.Abs(lat) > 90 || math.Abs(lon) > 180:
		return dst, OutOfRange
	}
	dst = appendFloat(append(dst, `{"type":"Point","coordinates":[`...), lon)
	return append(appendFloat(append(dst, ','), lat), "]}"...), ""
}

// coordinatesOf reads a GeoJSON point, a record with named coordinates, or the text "latitude,longitude".
// It refuses a bare array, because devices disagree about its order.
func coordinatesOf(v windows.Value) (latitude, longitude windows.Value) {
	if v.Kind() == windows.String && strings.Contains(v.Str(), ".") { // 45,5 is more likely one number
		lat, lon, _ := strings.Cut(v.Str(), ",")
		return windows.StringOf(lat), windows.StringOf(lon)
	}
	if v.Kind() != windows.Record {
		return latitude, longitude
	}
	for _, f := range v.Record().Fields {
		switch strings.ToLower(f.Name) {
		case "lat", "latitude":
			latitude = f.Value
		case "lon", "lng", "long", "longitude":
			longitude = f.Value
		case "coordinates":
			if f.Value.Kind() == windows.Array && len(f.Value.Array()) >= 2 {
				return f.Value.Array()[1], f.Value.Array()[0]
			}
		}
	}
	return latitude, longitude
}
