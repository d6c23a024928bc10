package rowfile

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/parquet-go/parquet-go/hashprobe"
)

const (
	// The values of one dictionary bound the work of a reader that needs only one page. Those of all
	// dictionaries of a file bound the memory of the writer. A long text counts as several values.
	maxDictionaryValues, maxFileValues, valueBytes = 1 << 16, 1 << 19, 32
	// trialValues is how many values it takes to see that they do not repeat.
	trialValues = 2048
)

// dictionary has the different values of one column of a row group, in the order of their first use.
type dictionary struct {
	limit int // of the values; 0 if the column must not give up its dictionary
	// sorted says that the column's texts are in order, so a text can only repeat the newest one.
	sorted bool
	newest int // where that text begins in plain

	plain        []byte // the values in Parquet's plain encoding
	size, values int    // how many values plain has, and how many were added
	words        *hashprobe.Int64Table
	texts        map[string]int32
}

// add appends the codes of a page's words or texts. If the dictionary does not pay off, add leaves the page
// out and returns false, and must then not be called again. last says that no page follows.
func (d *dictionary) add(codes []int32, words []int64, texts []byte, last bool) (_ []int32, kept bool) {
	size, length := d.size, len(d.plain)
	codes = d.addTexts(d.addWords(codes, words), texts)
	d.values += len(codes)
	unique := 10*d.size >= 9*d.values && (last || d.values >= trialValues)
	if d.limit == 0 || !unique && max(d.size, len(d.plain)/valueBytes) <= d.limit {
		return codes, true
	}
	*d = dictionary{limit: d.limit, size: size, plain: d.plain[:length]}
	return codes, false
}

func (d *dictionary) addWords(codes []int32, words []int64) []int32 {
	if len(words) == 0 {
		return codes
	}
	if d.words == nil {
		d.words = hashprobe.NewInt64Table(0, 0.85)
	}
	// The table makes room as if all words of a call were new, so it gets a few at a time.
	const step = 512
	codes = resized(codes, len(words))
	for from := 0; from < len(words); from += step {
		to := min(from+step, len(words))
		if d.words.Probe(words[from:to], codes[from:to]) == 0 {
			continue
		}
		for i := from; i < to; i++ {
			if int(codes[i]) == d.size {
				d.plain, d.size = binary.LittleEndian.AppendUint64(d.plain, uint64(words[i])), d.size+1
			}
		}
	}
	return codes
}

func (d *dictionary) addTexts(codes []int32, texts []byte) []int32 {
	if d.sorted && len(d.plain) >= len(texts) && cap(d.plain)-len(d.plain) < len(texts) {
		d.plain = slices.Grow(d.plain, len(d.plain)) // append would grow a large array by only a quarter
	}
	var previous []byte
	for len(texts) > 0 {
		text, rest := cutText(texts)
		if previous != nil && bytes.Equal(text, previous) {
			codes, texts = append(codes, codes[len(codes)-1]), rest
			continue
		}
		if d.sorted {
			if encoded := texts[:4+len(text)]; !bytes.Equal(encoded, d.plain[d.newest:]) {
				d.newest, d.plain, d.size = len(d.plain), append(d.plain, encoded...), d.size+1
			}
			codes, texts = append(codes, int32(d.size-1)), rest
			continue
		}
		code, known := d.texts[string(text)]
		if !known {
			if d.texts == nil {
				d.texts = map[string]int32{}
			}
			code = int32(d.size)
			d.texts[string(text)], d.plain, d.size = code, append(d.plain, texts[:4+len(text)]...), d.size+1
		}
		codes, texts, previous = append(codes, code), rest, text
	}
	return codes
}
