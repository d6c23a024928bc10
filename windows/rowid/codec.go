package rowid

import (
	"bytes"
	"encoding/base64"
	"errors"
	"strconv"

	"github.com/gemello/gemello/windows"
)

// ErrLabel says that a header is missing, damaged or of an unknown version. Readers treat its record as a
// row without a label.
var ErrLabel = errors.New("the header " + Header + " is not a row label of version 1")

// MaxVersion is the greatest version that a header can have.
const MaxVersion = 1<<versionBits - 1

const (
	versionBits   = 62 // a version must fit into a database's bigint
	formatVersion = "1"
	separator     = '.'
	base          = 36
	inTicks       = '_' // precedes a time that is not a whole number of seconds
	flagLetters   = "ilrdw"
)

// flags returns the flags in the order of flagLetters.
func (l *Label) flags() [len(flagLetters)]*bool {
	return [...]*bool{&l.Incomplete, &l.Loose, &l.Repaired, &l.Withdrawn, &l.Rewritten}
}

// Append appends the value of the Header for a record with the given key.
func (l *Label) Append(dst, recordKey []byte) []byte {
	return l.appendGroup(l.AppendWindow(dst), recordKey)
}

func (l *Label) appendGroup(dst, recordKey []byte) []byte {
	if l.Loose || KeyIsGroup(recordKey, l.Group) {
		return dst
	}
	return AppendGroup(dst, l.Group)
}

// AppendWindow appends the header without its group. The rows of a window share these bytes.
func (l *Label) AppendWindow(dst []byte) []byte {
	dst = append(dst, formatVersion...)
	for i, set := range l.flags() {
		if *set {
			dst = append(dst, flagLetters[i])
		}
	}
	for _, n := range [...]uint64{l.Version, uint64(l.Revision), uint64(l.Part), uint64(l.Shape), uint64(l.Writer), uint64(l.Branch)} {
		dst = append(dst, separator)
		if n != 0 {
			dst = strconv.AppendUint(dst, n, base)
		}
	}
	dst = appendTime(append(dst, separator), l.End)
	dst = appendTime(append(dst, separator), l.End-l.Start)
	return append(append(dst, separator), l.Plain...)
}

// AppendGroup appends the last field of a header, which is needed unless [KeyIsGroup].
func AppendGroup(dst, group []byte) []byte {
	return base64.RawURLEncoding.AppendEncode(append(dst, separator), group)
}

// textTag is the first byte of the tuple of a string.
var textTag = windows.AppendStringTuple(nil, "")[0]

// KeyIsGroup reports whether a group is one string, which is also the record's key and is not empty.
func KeyIsGroup(recordKey, group []byte) bool {
	n := len(recordKey)
	return n > 0 && len(group) == n+2 && group[0] == textTag && group[n+1] == 0 &&
		string(group[1:n+1]) == string(recordKey) && bytes.IndexByte(recordKey, 0) < 0
}

func appendTime(dst []byte, t windows.Tick) []byte {
	if t%windows.Second != 0 {
		return strconv.AppendInt(append(dst, inTicks), int64(t), base)
	}
	return strconv.AppendInt(dst, int64(t/windows.Second), base)
}

// Parse decodes the Header of a record with the given key. The label refers to neither argument.
func Parse(header, recordKey []byte) (Label, error) {
	var l Label
	if err := l.Parse(header, recordKey); err != nil {
		return Label{}, err
	}
	return l, nil
}

// Parse is like the function [Parse], but reuses the memory of l.Group. After an error, l is undefined.
func (l *Label) Parse(header, recordKey []byte) error {
	r := fieldReader{rest: header, more: true}
	letters, known := bytes.CutPrefix(r.next(), []byte(formatVersion))
	for i, set := range l.flags() {
		*set = len(letters) > 0 && letters[0] == flagLetters[i]
		if *set {
			letters = letters[1:]
		}
	}
	if !known || len(letters) > 0 {
		return ErrLabel
	}
	l.Version = r.number(versionBits)
	for _, n := range [...]*uint32{&l.Revision, &l.Part, &l.Shape, &l.Writer, &l.Branch} {
		*n = uint32(r.number(32))
	}
	l.End = r.time()
	l.Start = l.End - r.time()
	if plain := r.next(); string(plain) != string(l.Plain) {
		l.Plain = Members(plain)
	}
	if r.failed || l.Start > l.End || !l.Plain.isValid() {
		return ErrLabel
	}
	return l.parseGroup(r.rest, r.more, recordKey)
}

// parseGroup sets the group from the last field of a header, or else from the record's key.
func (l *Label) parseGroup(field []byte, hasField bool, recordKey []byte) (err error) {
	l.Group = l.Group[:0]
	switch {
	case l.Loose:
	case hasField:
		l.Group, err = base64.RawURLEncoding.AppendDecode(l.Group, field)
	default:
		l.Group = windows.AppendStringTuple(l.Group, string(recordKey))
	}

	if err != nil {
		return ErrLabel
	}
	return nil
}

// fieldReader reads the fields of a header, and remembers whether any was missing or malformed.
type fieldReader struct {
	rest         []byte
	more, failed bool
}

func (r *fieldReader) next() (field []byte) {
	r.failed = r.failed || !r.more

	// The fields are a few bytes long, for which a loop is faster than a search.
	for i, c := range r.rest {
		if c == separator {
			field, r.rest = r.rest[:i], r.rest[i+1:]
			return field
		}
	}

	field, r.rest, r.more = r.rest, nil, false
	return field
}

func (r *fieldReader) number(bits int) uint64 {
	field := r.next()
	if len(field) == 0 {
		return 0
	}
	if n, ok := parseShort(field); ok {
		r.failed = r.failed || n>>bits != 0
		return n
	}

	n, err := strconv.ParseUint(string(field), base, bits)
	r.failed = r.failed || err != nil
	return n
}

func (r *fieldReader) time() windows.Tick {
	const limit = windows.MaxTick + windows.MaxSpan
	unit := windows.Second
	field, exact := bytes.CutPrefix(r.next(), []byte{inTicks})
	if exact {
		unit = 1
	}

	n, ok := parseShort(field)
	count := windows.Tick(n)
	if !ok {
		signed, err := strconv.ParseInt(string(field), base, 64)
		count, ok = windows.Tick(signed), err == nil
	}

	isInRange := -limit/unit <= count && count <= limit/unit
	r.failed = r.failed || !ok || !isInRange
	return count * unit
}

// parseShort reads the numbers that [Label.Append] usually writes, which cannot overflow. Every reader of a table
// parses each label, and strconv takes three times as long.
func parseShort(field []byte) (n uint64, ok bool) {
	const maxDigits = 12

	for _, c := range field {
		switch {
		case '0' <= c && c <= '9':
			n = n*base + uint64(c-'0')
		case 'a' <= c && c <= 'z':
			n = n*base + uint64(c-'a') + 10
		default:
			return 0, false
		}
	}
	return n, len(field) > 0 && len(field) <= maxDigits
}

// IsRepaired returns [Label.Repaired] of a header, which may be nil. It reads only the flags.
func IsRepaired(header []byte) bool {
	flags, _, _ := bytes.Cut(header, []byte{separator})
	return bytes.IndexByte(flags, 'r') >= 0
}
