package recordfile

import (
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql/pipeline"
)

// Retypes reports whether a value in stored reference data would get another type if its CSV file were
// read again. That happens to rows from the releases up to 8f530b4f, which typed each cell by itself.
//
// The hub does not keep the file, so the cells are reconstructed from the rows. The result is an
// estimate, because the rows show neither the delimiter nor all quotation marks.
func Retypes(file string, rows pipeline.Rows) bool {
	if o := (Options{Name: file}); file == "" || strings.Contains(o.extension(), "json") {
		return false
	}
	columns := map[string][]storedCell{}
	for line := range strings.Lines(string(rows)) {
		var row map[string]any
		d := json.NewDecoder(strings.NewReader(line))
		d.UseNumber()
		if d.Decode(&row) != nil {
			return false
		}
		for name, value := range row {
			switch v := value.(type) {
			case nil:
			case json.Number:
				columns[name] = append(columns[name], storedCell{Cell: csvrows.Cell{Text: string(v)}})
			case string:
				// Without quotation marks, such a cell would not have stayed text.
				quoted := v == "" || IsNumber(strings.TrimSpace(v)) || strings.Contains(v, ",")
				columns[name] = append(columns[name], storedCell{Cell: csvrows.Cell{Text: v, Quoted: quoted}, wasText: true})
			default:
				return false // only JSON has other values
			}
		}
	}
	for name, cells := range columns {
		if retypesColumn(name, cells) {
			return true
		}
	}
	return false
}

// storedCell is a cell together with the type that it was stored with.
type storedCell struct {
	csvrows.Cell
	wasText bool
}

func retypesColumn(name string, cells []storedCell) bool {
	c := referenceColumn{name: name, guesses: true}
	for i, cell := range cells {
		c.observe(cell.Cell, i+1)
	}
	c.text = c.isText()
	var value []byte
	for i, cell := range cells {
		if value = c.appendValue(value[:0], cell.Cell, i+1); (value[0] == '"') != cell.wasText {
			return true
		}
	}
	return false
}
