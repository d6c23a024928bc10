package enrollments

import (
	"bytes"
	"encoding/json"
	"errors"

	"github.com/gemello/gemello/internal/plainjson"
)

// object is a decoded JSON object. Its numbers are json.Number, so that they keep all their digits.
type object map[string]any

func decodeObject(text []byte) (object, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var o object
	if err := d.Decode(&o); err != nil {
		return nil, err
	}
	if o == nil {
		return nil, errors.New("expected a JSON object, but found null")
	}
	return o, nil
}

// child returns the member with this name. It adds an empty object if the member is not an object.
func (o object) child(name string) object {
	c, ok := o[name].(map[string]any)
	if !ok {
		c = map[string]any{}
		o[name] = c
	}
	return c
}

// encode returns the object as one line, without a line feed.
func (o object) encode() ([]byte, error) {
	return plainjson.Marshal(o)
}
