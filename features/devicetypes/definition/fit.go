package definition

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/gemello/gemello/device"
)

// Fit returns a JSON value in the form in which a reading has the field. The error wraps [device.ErrArgument].
func (f *Field) Fit(value []byte) ([]byte, error) {
	var v any
	_ = json.Unmarshal(value, &v) // an invalid value fits no kind

	switch v := v.(type) {
	case float64:
		if f.Kind == Number || (f.Kind == Integer && v == math.Trunc(v)) {
			return f.fitNumber(value, v)
		}
	case bool:
		if f.Kind == Boolean {
			return value, nil
		}
	case string:
		if f.Kind == Text {
			return value, nil
		}
	case map[string]any:
		if f.Kind == Point && v["type"] == "Point" {
			return value, nil
		}
	}

	isScalar := v != nil && value[0] != '{' && value[0] != '['
	if isScalar && f.Kind == Text {
		return json.Marshal(string(value))
	}
	return nil, fmt.Errorf("%w: %.80s does not fit the field %s, which has the type %s", device.ErrArgument, value, f.Name, f.Kind)
}

func (f *Field) fitNumber(text []byte, v float64) ([]byte, error) {
	isTooLow := f.Min != nil && v < *f.Min
	isTooHigh := f.Max != nil && v > *f.Max
	if isTooLow || isTooHigh {
		return nil, fmt.Errorf("%w: %s is beyond the min or the max of the field %s", device.ErrArgument, text, f.Name)
	}

	switch isWhole := !bytes.ContainsAny(text, ".eE"); {
	case f.Kind == Number && isWhole:
		return append(bytes.Clone(text), ".0"...), nil
	case f.Kind == Integer && !isWhole:
		return strconv.AppendFloat(nil, v, 'f', 0, 64), nil
	}
	return text, nil
}
