package importfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/internal/jsonscan"
)

// openLines returns the table of a text with one JSON object on each line.
func openLines(text []byte) *table {
	return &table{each: func(visit func(*record) error) error {
		var r record
		number := 0
		for line := range bytes.Lines(text) {
			if number++; len(bytes.TrimSpace(line)) == 0 {
				continue
			}
			var err error
			r.place = "line " + strconv.Itoa(number)
			if r.members, err = appendMembers(r.members[:0], line); err != nil {
				return fmt.Errorf("%s is not a JSON object: %w; the file must have one object per line", r.place, err)
			}
			if err := visit(&r); err != nil {
				return err
			}
		}
		return nil
	}}
}

// appendMembers appends the members of a JSON object in their order.
func appendMembers(members []Field, object []byte) ([]Field, error) {
	if !json.Valid(object) {
		object, _ = jsonscan.NullNonFinite(object)
		if err := json.Unmarshal(object, new(json.RawMessage)); err != nil {
			return members, err
		}
	}
	d := json.NewDecoder(bytes.NewReader(object))
	if first, _ := d.Token(); first != json.Delim('{') { // the text is valid
		return members, errors.New("it is another kind of JSON value")
	}
	for d.More() {
		key, _ := d.Token()
		var f Field
		f.Name, _ = key.(string)
		if err := d.Decode(&f.JSON); err != nil {
			return members, err
		}
		members = append(members, f)
	}
	return members, nil
}
