package newest

import (
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/windows"
)

// A row of an earlier release has no label. Its header rev says that the row replaces an earlier row with
// the same key, but not which row. The window shows only in the body, as a datetime. So records count as
// versions of one row if they have the same key and the same datetimes, and if their revisions rise from
// record to record. Two groups, branches or runs that look alike break that order, because each begins at
// revision 0. All their records then remain, and count as doubtful. So does a revision that matches nothing.

// identifyByBody appends the key and the datetimes of a record that may be a version of an unlabeled row.
func (r *resolver) identifyByBody(dst []byte, record *Record) (identity []byte, end int64) {
	if record.Labeled {
		isLater := record.Revision == 0 && record.Label.End.Millis() > r.lastUnlabeled
		if isLater || record.Label.Loose || r.successors.has(record.Place) {
			return dst, 0
		}
	}
	identity = appendDatetimes(dst, record.Body)
	if len(identity) == len(dst) {
		return dst, 0
	}
	return binary.BigEndian.AppendUint32(append(identity, record.Key...), uint32(len(record.Key))), 0
}

// appendDatetimes appends the members of a JSON object that are a date with a time. It appends nothing for
// any other text.
func appendDatetimes(dst, object []byte) []byte {
	i := jsonscan.Space(object, 0)
	if jsonscan.Peek(object, i) != '{' {
		return dst
	}
	members := dst
	for at, more := jsonscan.Enter(object, i, '}'); more; {
		afterName, _ := jsonscan.String(object, at)
		from := jsonscan.Colon(object, afterName)
		to := jsonscan.Value(object, from, 1)
		if to == jsonscan.Invalid {
			return dst
		}
		if object[from] == '"' {
			text := string(object[from+1 : to-1])
			if _, isTime := windows.RecognizeTime(text); isTime && len(text) > len("2006-01-02") {
				members = append(members, object[at:to]...)
			}
		}
		at, more = jsonscan.Proceed(object, to, '}')
	}
	return members
}

// followRevisions is keepNewest for records that only look alike. If they are not the revisions of one row,
// it returns two records that prove this.
func (r *resolver) followRevisions(alike []entry) []entry {
	if !slices.ContainsFunc(alike, func(e entry) bool { return !e.labeled }) {
		return alike[:1]
	}
	for i := 1; i < len(alike); i++ {
		if alike[i].rank.Revision > alike[i-1].rank.Revision {
			continue
		}
		// Revisions already count as doubtful, but the first row of a later run does not.
		if slices.ContainsFunc(alike, func(e entry) bool { return e.labeled && e.rank.Revision == 0 && !e.outside }) {
			r.Doubtful++
		}
		return alike[i-1 : i+1]
	}
	for i := range alike {
		alike[i].rank.Version, alike[i].rank.Part = uint64(alike[i].rank.Revision), 0
	}
	before := r.Hidden
	kept := r.keepNewest(alike)
	if r.Hidden > before && kept[0].outside && !kept[0].labeled {
		r.Moved++
	}
	return kept
}
