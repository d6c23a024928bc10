package rest

import (
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/gemello/gemello/persistence/files/store"
)

const (
	// maxBlockList bounds the text of a block list: store.MaxBlocks lines of the longest ids.
	maxBlockList = 8 << 20
	// maxListEntry bounds the text from the end of one entry to the end of the next. The XML
	// decoder keeps a whole tag in memory, at many times its size if it is full of attributes.
	maxListEntry = 4 << 10
	// maxListedID is more than the base64 text of the longest block id.
	maxListedID = 100
)

var listedFrom = map[string]store.From{"Latest": store.Latest, "Committed": store.Committed, "Uncommitted": store.Waiting}

func badList(format string, args ...any) error {
	return &failure{400, "InvalidXmlDocument", "invalid block list: " + fmt.Sprintf(format, args...)}
}

// entryReader fails when it is asked for more than left bytes.
type entryReader struct {
	*bufio.Reader
	left int
}

// ReadByte is the only method that an XML decoder calls.
func (r *entryReader) ReadByte() (byte, error) {
	if r.left--; r.left < 0 {
		return 0, badList("an entry is longer than %d bytes", maxListEntry)
	}
	return r.Reader.ReadByte()
}

// readBlockList reads <BlockList> with <Committed>, <Uncommitted> and <Latest> in any order.
func readBlockList(r io.Reader) ([]store.Listed, error) {
	in := &entryReader{bufio.NewReader(r), maxListEntry}
	d := xml.NewDecoder(in)
	var (
		list  []store.Listed
		id    []byte
		depth int // 1 in the list, 2 in an entry
		found bool
	)
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			if !found {
				return nil, badList("the BlockList element is missing")
			}
			return list, nil
		}
		if f := (*failure)(nil); errors.As(err, &f) {
			return nil, err
		}
		if err != nil {
			return nil, badList("%.200v", err)
		}
		switch t := token.(type) {
		case xml.StartElement:
			from, isEntry := listedFrom[t.Name.Local]
			switch depth++; {
			case depth == 1 && (found || t.Name.Local != "BlockList"):
				return nil, badList("found %.40q; the document must be one BlockList", t.Name.Local)
			case depth == 1:
				found = true
			case depth > 2:
				return nil, badList("entry %d contains the element %.40q; it may contain only a block id", len(list), t.Name.Local)
			case !isEntry:
				return nil, badList("unknown element %.40q; expected Latest, Committed or Uncommitted", t.Name.Local)
			case len(list) == store.MaxBlocks:
				return nil, fmt.Errorf("a block list can have at most %d blocks; send larger blocks%.0w", store.MaxBlocks, store.ErrTooManyBlocks)
			default:
				list, id = append(list, store.Listed{From: from}), id[:0]
			}
		case xml.CharData:
			if depth == 2 {
				id = append(id, t...)
			}
		case xml.EndElement:
			if depth--; depth == 1 {
				text := strings.TrimSpace(string(id))
				if len(text) > maxListedID {
					return nil, fmt.Errorf("the block ID that starts with %.100q… is too long%.0w", text, store.ErrBlockMissing)
				}
				list[len(list)-1].ID, in.left = text, maxListEntry
			}
		}
	}
}
