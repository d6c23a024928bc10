package sheet

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/recordfile"
)

var (
	roundedCode = regexp.MustCompile(`^"?\d([.,]\d+)?E\+[1-9]\d"?$`) // how a spreadsheet saves an IMEI
	longCode    = regexp.MustCompile(`^\d{16,}$`)                    // would lose digits as a number
)

// Row is what a row says about its device.
type Row struct {
	Line int
	ID   string
	// Identity and Twin are patches.
	Identity, Twin map[string]any
	// Err says why the row cannot be imported.
	Err error
}

// rowsOf returns the rows of a table. paths has the result of columnPath for each column.
func rowsOf(table recordfile.Records, paths map[string]string) (rows []*Row) {
	lines := map[string]int{}
	for i, text := range table.Texts {
		r := &Row{Line: table.Lines[i], Identity: map[string]any{}, Twin: map[string]any{}}
		var cells map[string]json.RawMessage
		r.Err = json.Unmarshal(text, &cells)
		for name, cell := range cells {
			r.set(paths[name], cell)
		}
		r.ID, _ = r.Identity["deviceId"].(string)
		switch {
		case r.Err != nil:
		case r.ID == "":
			r.Err = fmt.Errorf("the row has no device ID%.0w", device.ErrArgument)
		case lines[r.ID] > 0:
			r.Err = fmt.Errorf("line %d has the same device; remove one of the rows%.0w", lines[r.ID], device.ErrArgument)
		default:
			lines[r.ID] = r.Line
		}
		rows = append(rows, r)
	}
	return rows
}

// set adds a cell to the row's patches, unless the cell is empty.
func (r *Row) set(path string, cell json.RawMessage) {
	var value any
	if longCode.Match(cell) || json.Unmarshal(cell, &value) != nil {
		value = string(cell)
	}
	text, _ := value.(string)
	switch lower := strings.ToLower(text); {
	case value == nil, value == "":
		return
	case roundedCode.Match(cell):
		r.Err = fmt.Errorf("the spreadsheet has rounded %s to %s; format the column as text%.0w", path, cell, device.ErrArgument)
	case path == "status":
		value = lower
	case inTwin(path) && (lower == "true" || lower == "false"):
		value = lower == "true"
	}
	var patch map[string]any
	for _, name := range slices.Backward(strings.Split(path, ".")) {
		patch = map[string]any{name: value}
		value = patch
	}
	if inTwin(path) {
		device.OverlayPatch(r.Twin, patch)
	} else {
		device.OverlayPatch(r.Identity, patch)
	}
}
