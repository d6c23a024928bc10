package historyapi

import (
	"bytes"
	"encoding/base64"
	"slices"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
)

// downloadRows turns messages into the rows of a download. JSON lines have a row for each message, because
// a row for each reading would repeat the body of a batch many times. A table has a row for each reading.
type downloadRows struct {
	table    bool
	row      history.Row
	readings device.Readings
	failure  []byte
}

// each visits the rows of a message, with the times by which a range of measurement orders them.
func (d *downloadRows) each(m *selected, visit func(at int64, row *history.Row) error) error {
	if len(m.Readings) == 0 {
		return visit(m.first, m.Row)
	}
	if d.row = *m.Row; !d.table {
		if len(m.readings) > 0 {
			d.readings = appendReadings(d.readings[:0], m.readings)
			if device.Readings(m.Readings).IsCorrected() { // the line shows only that mark, and not the original
				d.readings = d.readings.CorrectedFrom(nil)
			}
			d.row.Readings = d.readings
		}
		return visit(m.first, &d.row)
	}
	d.row.Body = nil
	firstError := slices.IndexFunc(m.readings, func(r device.Reading) bool { return r.Error != nil })
	for i, r := range m.readings {
		if r.Error != nil {
			if d.failure = append(append(d.failure[:0], `{"$error":`...), r.Error...); i == firstError {
				d.failure = appendRawBody(d.failure, m.Body)
			}
			d.failure = append(d.failure, '}')
			r.JSON = d.failure
		}
		d.readings = d.readings[:0].Append(r.Time, r.JSON)
		d.row.Readings = d.readings
		if err := visit(r.Time, &d.row); err != nil {
			return err
		}
	}
	return nil
}

// appendRawBody appends a body that no driver could read as one member. If the body were split, its values
// would stand in the columns of the type's fields, perhaps in other units.
func appendRawBody(dst, body []byte) []byte {
	if utf8.Valid(body) && bytes.IndexByte(body, 0) < 0 {
		return jsontext.AppendString(append(dst, `,"body":`...), body)
	}
	return append(base64.StdEncoding.AppendEncode(append(dst, `,"bodyBase64":"`...), body), '"')
}
