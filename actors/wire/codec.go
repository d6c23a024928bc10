package wire

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

// format begins every message. Another one would be read by new processes alone.
const format = 1

// maxNested bounds how deep a message may be; no type is.
const maxNested = 32

// ErrFormat says that bytes are no message, or one that this process does not know.
var ErrFormat = errors.New("this version of gemello cannot decode the message from another node (check that all nodes run the same version)")

// Type is a type of message under its name.
type Type struct {
	name string
	of   reflect.Type
}

// Of names a type. Names are for ever: none must be given to another type later.
func Of[T any](name string) Type { return Type{name, reflect.TypeFor[T]()} }

// Codec knows the types of messages, and errors that callers look for with errors.Is. It
// is safe for concurrent use.
type Codec struct {
	types  map[string]reflect.Type
	names  map[reflect.Type]string
	errors map[string]error
	enc    cbor.EncMode
	dec    cbor.DecMode
}

// New returns a codec for messages of the given types. The names of errors are for ever,
// as those of types are.
func New(errs map[string]error, types ...Type) (*Codec, error) {
	c := &Codec{types: map[string]reflect.Type{}, names: map[reflect.Type]string{}, errors: errs}
	for _, t := range types {
		if c.types[t.name] != nil || c.names[t.of] != "" || t.name == "" || len(t.name) > 255 {
			return nil, fmt.Errorf("internal error: cannot register the cluster message %q of type %v: the name or the type is already registered", t.name, t.of)
		}
		c.types[t.name], c.names[t.of] = t.of, t.name
	}
	var err error
	if c.enc, err = (cbor.EncOptions{Time: cbor.TimeRFC3339Nano}).EncMode(); err != nil {
		return nil, err
	}
	// A Go string can hold any bytes, and the stored subscriptions of an MQTT session do.
	c.dec, err = (cbor.DecOptions{MaxNestedLevels: maxNested, UTF8: cbor.UTF8DecodeInvalid}).DecMode()
	return c, err
}

// Encode returns a message of a known type as bytes.
func (c *Codec) Encode(m any) ([]byte, error) {
	name := c.names[reflect.TypeOf(m)]
	if name == "" {
		return nil, fmt.Errorf("internal error: cannot encode a cluster message of the unregistered type %T", m)
	}
	b, err := c.enc.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the cluster message %s: %w", name, err)
	}
	out := make([]byte, 0, 2+len(name)+len(b))
	out = append(append(out, format, byte(len(name))), name...)
	return append(out, b...), nil
}

// Decode returns the message that Encode was given. Errors wrap ErrFormat.
func (c *Codec) Decode(b []byte) (any, error) {
	if len(b) < 2 || b[0] != format || len(b) < 2+int(b[1]) {
		return nil, ErrFormat
	}
	name := string(b[2 : 2+int(b[1])])
	t := c.types[name]
	if t == nil {
		return nil, fmt.Errorf("%w: %.64q", ErrFormat, name)
	}
	v := reflect.New(t)
	if err := c.dec.Unmarshal(b[2+len(name):], v.Interface()); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrFormat, name, err)
	}
	return v.Elem().Interface(), nil
}

// Copy sends a message through its bytes.
func (c *Codec) Copy(m any) (any, error) {
	b, err := c.Encode(m)
	if err != nil {
		return nil, err
	}
	return c.Decode(b)
}

// EncodeValue returns a value as bytes whose type both sides know without a name.
func (c *Codec) EncodeValue(v any) ([]byte, error) { return c.enc.Marshal(v) }

// DecodeValue puts what EncodeValue returned into the variable that v points to. Errors
// wrap ErrFormat.
func (c *Codec) DecodeValue(b []byte, v any) error {
	if err := c.dec.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%w: cannot decode a value of type %T: %w", ErrFormat, v, err)
	}
	return nil
}
