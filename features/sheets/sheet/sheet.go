package sheet

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// HeadBytes is how much of a file [IsExport] looks at.
const HeadBytes = 4096

// maxTitleRows is how many rows may come before the header.
const maxTitleRows = 50

var (
	headerWord = regexp.MustCompile(`[\pL\pM\pN_]+`)
	// likeSetting matches columns that would have no effect as tags, or would show a secret to every viewer.
	likeSetting = regexp.MustCompile(`(key|token|secret|credential|psk|pwd)s?(\d*|hex|base64|value|primary|secondary)$|` +
		`passw|passphrase|thumbprint|connectionstring|^(tags|parent|parentid|moduleid|pass|(is)?(edge|iotedge|enabled|disabled))$`)
)

// likeExport matches input that is empty, is a JSON array, or has a line that begins a JSON object. It skips
// byte order marks and the zero bytes of UTF-16.
var likeExport = regexp.MustCompile(`\A\W*(\z|\[\W*\{)|(?m:^)[^\w",;]*\{`)

// IsExport reports whether a file that begins with head has JSON instead of CSV. It returns an error for a
// file that is neither.
func IsExport(head []byte) (bool, error) {
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0")) {
		return false, errors.New("the file is a workbook or an archive; save the table as CSV")
	}
	return likeExport.Match(head[:min(len(head), HeadBytes)]), nil
}

// Sheet is a CSV file of devices.
type Sheet struct {
	HeaderLine int
	// Columns has the member of the identity or twin that each column sets, such as tags.floor.
	Columns  []string
	Rows     []*Row
	Warnings []string
}

// Read reads and checks a whole CSV file.
func Read(data []byte) (*Sheet, error) { return ReadIf(data, func(Size) error { return nil }) }

// Size is known before any row is decoded. A decoded row repeats the names of the columns, so a small file can
// take much memory.
type Size struct {
	Lines int // below the header
	// Members counts the names in all columns, such as three in tags.place.room. LongestName is in bytes.
	Members, LongestName int
}

func sizeOf(header csvrows.Row, table string) Size {
	size := Size{Lines: strings.Count(strings.TrimSpace(table), "\n")}
	for _, cell := range header.Cells {
		size.Members += 1 + strings.Count(cell.Text, ".")
		size.LongestName = max(size.LongestName, len(cell.Text))
	}
	return size
}

// ReadIf is like [Read], but ends with the error that accept returns for the file's size.
func ReadIf(data []byte, accept func(Size) error) (*Sheet, error) {
	s := &Sheet{}
	text, err := textfile.Decode(data, nil)
	if bad, ok := errors.AsType[*textfile.EncodingError](err); ok {
		s.Warnings = append(s.Warnings, fmt.Sprintf("line %d is not UTF-8, so the file is read as Windows-1252; if letters come out wrong, save it as UTF-8 and use --update", bad.Line))
		text, err = textfile.Decode(data, func(all []byte) [][2]int { return [][2]int{{0, len(all)}} })
	}
	if err != nil {
		return nil, err
	}
	header, delimiter, table := findHeader(string(text))
	if table == "" {
		return nil, errors.New("the input has neither one JSON object per line nor a CSV header with the column deviceId; in a CSV file, give that name to the column of the IDs")
	}
	if err := accept(sizeOf(header, table)); err != nil {
		return nil, err
	}

	s.HeaderLine = header.Line
	paths, types := map[string]string{}, pipeline.ColumnTypes{}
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
		case slices.ContainsFunc(s.Columns, overlaps):
			return nil, fmt.Errorf("line %d: the column %.60q and an earlier column both set %.60q; rename one of them", header.Line, name, path)
		case !inTwin(path):
			types[strings.ToLower(name)] = pipeline.TextColumn
		}
		paths[name] = path
		s.Columns = append(s.Columns, path)
	}

	records, warnings, err := recordfile.SplitTable([]byte(table), delimiter, types)
	if err != nil {
		return nil, err
	}
	for _, w := range warnings {
		s.Warnings = append(s.Warnings, w.Error())
	}
	s.Rows = rowsOf(records, paths)
	return s, nil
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
