package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/plainjson"
)

// MaxDocumentBytes limits the JSON text of one desired document. A twin holds far less.
const MaxDocumentBytes = 1 << 20

// object reads the members of a JSON object without regard to the case of their names. All objects
// of one document share err, which keeps the first error, so a caller checks it once at the end.
type object struct {
	path    string // such as "runtime.settings.", for errors
	members map[string]any
	err     *error
}

func decode(text []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		// The decoder's message quotes the input, which may be part of a password.
		if syntax, ok := err.(*json.SyntaxError); ok { //nolint:errorlint // Decode does not wrap it
			return nil, fmt.Errorf("syntax error at byte %d", syntax.Offset)
		}
		return nil, fmt.Errorf("the JSON text ends too early, after %d bytes", len(text))
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, fmt.Errorf("more text follows the JSON value at byte %d", d.InputOffset())
	}
	return v, nil
}

// encode writes a decoded value with its members in order, so that equal values have equal text.
func encode(v any) json.RawMessage {
	return plainjson.Encode(v)
}

// document reads the desired properties of a system module. They count as empty unless they have
// schemaVersion or one of the given members.
func document(module string, text []byte, members ...string) (object, error) {
	o := object{err: new(error)}
	if len(text) > MaxDocumentBytes {
		return o, Unreadable("the desired properties of %s have %d bytes; at most %d are allowed", module, len(text), MaxDocumentBytes)
	}
	if len(bytes.TrimSpace(text)) > 0 {
		v, err := decode(text)
		if err != nil {
			return o, Unreadable("the desired properties of %s are not valid JSON: %v", module, err)
		}
		var ok bool
		if o.members, ok = v.(map[string]any); !ok && v != nil {
			return o, Unreadable("the desired properties of %s must be a JSON object", module)
		}
	}
	if o.get("schemaVersion") == nil && !slices.ContainsFunc(members, func(name string) bool { return o.get(name) != nil }) {
		return o, &Error{Code: CodeEmpty, Cause: "no deployment has been set for " + module + `; set one with "gemello edge deploy"`}
	}
	return o, nil
}

// schema returns the document's schemaVersion, which must be one of known. "1" and "1.0.0" count as "1.0".
func (o object) schema(module string, known ...string) (string, error) {
	text, _ := scalar(o.get("schemaVersion"))
	parts := append(strings.Split(strings.TrimSpace(text), "."), "0")
	if version := parts[0] + "." + parts[1]; len(parts) <= 4 && slices.Contains(known, version) {
		return version, nil
	}
	cause := fmt.Sprintf("the schemaVersion %.32q of %s is not supported", text, module)
	if text == "" {
		cause = "the schemaVersion of " + module + " is missing"
	}
	return "", &Error{Code: CodeSchema, Cause: cause + "; use one of " + strings.Join(known, ", ")}
}

func (o object) fail(format string, args ...any) {
	if *o.err == nil {
		*o.err = Unreadable(format, args...)
	}
}

// names returns the names of the members in order, without nulls and the twin's own members, such
// as $version and $metadata.
func (o object) names() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.members)), func(name string) bool {
		return o.members[name] == nil || strings.HasPrefix(name, "$")
	})
}

// get returns a member, or nil if it is absent or null. The exact spelling wins.
func (o object) get(name string) any {
	if v := o.members[name]; v != nil {
		return v
	}
	found := ""
	for k, v := range o.members {
		if v != nil && strings.EqualFold(k, name) && (found == "" || k < found) {
			found = k
		}
	}
	if found == "" {
		return nil
	}
	return o.members[found]
}

// object returns a member that must be an object. An absent member is an empty object.
func (o object) object(name string) object {
	v := o.get(name)
	members, ok := v.(map[string]any)
	if !ok && v != nil {
		o.fail("%s%.128s must be an object", o.path, name)
	}
	return object{path: fmt.Sprintf("%s%.128s.", o.path, name), members: members, err: o.err}
}

// scalar returns a string, number or boolean as text, and null as "".
func scalar(v any) (string, bool) {
	switch v := v.(type) {
	case nil:
		return "", true
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}

func (o object) text(name string) string {
	s, ok := scalar(o.get(name))
	if !ok {
		o.fail("%s%.128s must be a string", o.path, name)
	}
	return s
}

// integer returns a member that is a whole number, with or without quotes, or else absent.
func (o object) integer(name string, low, high, absent int64) int64 {
	v := o.get(name)
	if v == nil {
		return absent
	}
	s, _ := scalar(v)
	n, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(s), ".0"), 10, 64)
	if err != nil || n < low || n > high {
		o.fail("%s%s must be a whole number from %d to %d", o.path, name, low, high)
		return absent
	}
	return n
}

// keyword returns the choice that a member names, ignoring case and hyphens. The first choice is
// the default.
func keyword[T ~string](o object, name string, choices ...T) T {
	s := strings.TrimSpace(o.text(name))
	if s == "" {
		return choices[0]
	}
	var names []string
	for _, c := range choices {
		if strings.EqualFold(strings.ReplaceAll(s, "-", ""), strings.ReplaceAll(string(c), "-", "")) {
			return c
		}
		names = append(names, string(c))
	}
	o.fail("%s%s is %.64q; use one of %s", o.path, name, s, strings.Join(names, ", "))
	return choices[0]
}

// Version returns the $version of desired properties, or 0 if they have none. It also works for
// documents that are no valid deployment.
func Version(desired []byte) int64 {
	var v struct {
		Version int64 `json:"$version"`
	}
	_ = json.Unmarshal(desired, &v) // the parsers report malformed documents
	return v.Version
}
