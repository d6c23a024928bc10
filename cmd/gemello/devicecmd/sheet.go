package devicecmd

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// maxTitleRows is how many rows may come before the header.
const maxTitleRows = 50

var (
	headerWord = regexp.MustCompile(`[\pL\pM\pN_]+`)
	// likeSetting matches columns that would have no effect as tags, or would show a secret to every viewer.
	likeSetting = regexp.MustCompile(`(key|token|secret|credential|psk|pwd)s?(\d*|hex|base64|value|primary|secondary)$|` +
		`passw|passphrase|thumbprint|connectionstring|^(tags|parent|parentid|moduleid|pass|(is)?(edge|iotedge|enabled|disabled))$`)
)

// sheet is a CSV file of devices.
type sheet struct {
	recordfile.Records
	paths map[string]string // the result of columnPath for each column
}

// readSheet reads and checks a whole CSV file. It writes the meaning of the columns, and any doubts, to notes.
func readSheet(in io.Reader, notes io.Writer) (*sheet, error) {
	data, err := io.ReadAll(io.LimitReader(in, recordfile.MaxReferenceFile+1))
	if err != nil {
		return nil, err
	}
	if len(data) > recordfile.MaxReferenceFile {
		return nil, fmt.Errorf("the CSV file exceeds %d MiB; split the file", recordfile.MaxReferenceFile>>20)
	}
	text, err := textfile.Decode(data, nil)
	if bad, ok := errors.AsType[*textfile.EncodingError](err); ok {
		fmt.Fprintf(notes, "warning: line %d is not UTF-8, so the file is read as Windows-1252; if letters come out wrong, save it as UTF-8 and use --update\n", bad.Line)
		text, err = textfile.Decode(data, func(all []byte) [][2]int { return [][2]int{{0, len(all)}} })
	}
	if err != nil {
		return nil, err
	}
	header, delimiter, table := findHeader(string(text))
	if table == "" {
		return nil, errors.New("the input has neither one JSON object per line nor a CSV header with the column deviceId; in a CSV file, give that name to the column of the IDs")
	}
	s, types := &sheet{paths: map[string]string{}}, pipeline.ColumnTypes{}
	var paths []string
	for _, cell := range header.Cells {
		name := strings.TrimSpace(cell.Text)
		path := columnPath(name)
		overlaps := func(other string) bool {
			return strings.HasPrefix(other+".", path+".") || strings.HasPrefix(path, other+".")
		}
		switch {
		case name == "":
			continue
		case path == "":
			return nil, fmt.Errorf("line %d: the column %.60q cannot be imported; remove it, or name it tags.NAME to make it a tag, which viewers can read", header.Line, name)
		case slices.ContainsFunc(paths, overlaps):
			return nil, fmt.Errorf("line %d: the column %.60q and an earlier column both set %.60q; rename one of them", header.Line, name, path)
		case !inTwin(path):
			types[strings.ToLower(name)] = pipeline.TextColumn
		}
		s.paths[name], paths = path, append(paths, path)
	}
	fmt.Fprintf(notes, "the columns in line %d are read as %s\n", header.Line, printable.Text(strings.Join(paths, ", ")))
	var warnings []csvrows.Error
	s.Records, warnings, err = recordfile.SplitTable([]byte(table), delimiter, types)
	for _, w := range warnings {
		fmt.Fprintln(notes, "warning:", w.Error())
	}
	return s, err
}

// findHeader returns the widest row that names the ID column, its delimiter, and the text with empty lines in
// place of any title. That text is empty if there is no header. The words "device" and "id" also occur as
// values, so they count only in a row that has more values than every row above it.
func findHeader(text string) (header csvrows.Row, delimiter rune, table string) {
	text, line, declared := csvrows.CutSepLine(text)
	delimiters := csvrows.Delimiters
	if declared != 0 {
		delimiters = string(declared)
	}
	isID := func(c csvrows.Cell) bool { return columnPath(c.Text) == "deviceId" && !strings.HasSuffix(c.Text, ":") }
	isSurelyID := func(c csvrows.Cell) bool { return isID(c) && len(camelCase(c.Text)) >= len("deviceId") }
	for _, d := range delimiters {
		scanner, most := csvrows.NewScanner(text, line, d), 0
		for range maxTitleRows {
			var row csvrows.Row
			ok, _ := scanner.Next(&row)
			values := len(slices.DeleteFunc(slices.Clone(row.Cells), func(c csvrows.Cell) bool { return c.Text == "" }))
			named := slices.ContainsFunc(row.Cells, isSurelyID) || (values > most && slices.ContainsFunc(row.Cells, isID))
			most = max(most, values)
			if ok && named && len(row.Cells) > len(header.Cells) {
				header, delimiter, table = row, d, strings.Repeat("\n", row.Line-1)+text[row.Start:]
			}
		}
	}
	return header, delimiter, table
}

// columnPath returns the member of the identity or twin that a column sets, or "" if the column is refused.
func columnPath(name string) string {
	switch section, rest, _ := strings.Cut(strings.TrimPrefix(name, "properties."), "."); {
	case rest != "" && strings.EqualFold(section, "tags"):
		return "tags." + rest
	case rest != "" && strings.EqualFold(section, "desired"):
		return "properties.desired." + rest
	}
	tag := camelCase(name)
	plain := strings.ToLower(strings.ReplaceAll(tag, "_", ""))
	switch plain {
	case "deviceid", "device", "id", "iotcdeviceid": // IOTC is the prefix of Azure IoT Central
		return "deviceId"
	case "primarykey", "key", "iotcsaskeyprimary":
		return "authentication.symmetricKey.primaryKey"
	case "secondarykey", "iotcsaskeysecondary":
		return "authentication.symmetricKey.secondaryKey"
	case "status":
		return "status"
	}
	if plain == "" || likeSetting.MatchString(plain) {
		return ""
	}
	return "tags." + tag
}

// camelCase turns a heading such as "SERIAL NO." into serialNo. Conditions on tags are case-sensitive, and
// the name of a tag cannot have spaces or dots.
func camelCase(heading string) string {
	var name []rune
	initial := unicode.ToLower
	for _, word := range headerWord.FindAllString(heading, -1) {
		if word == strings.ToUpper(word) {
			word = strings.ToLower(word)
		}
		letters := []rune(word)
		letters[0] = initial(letters[0])
		name, initial = append(name, letters...), unicode.ToUpper
	}
	return string(name)
}

func inTwin(path string) bool {
	return strings.HasPrefix(path, "tags.") || strings.HasPrefix(path, "properties.")
}
