package columns

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid/newest"
)

const (
	// A counter parses every row until it has parsed eagerBytes, and no row after maxBytes.
	eagerBytes, maxBytes = 128 << 10, 16 << 20
	// maxStrata limits the strata of a part, and maxSenders the senders whose first row is always parsed.
	maxStrata, maxSenders = 256, 256
)

var errEnough = errors.New("the sample has enough of this part")

// A counter makes the tally of one part.
//
// Rows with the same marks form a stratum. The counter parses the first rows of each stratum, and then ever fewer.
// So it finds the one row of a file that has a rare member, but parses only hundreds of a million rows with an array.
type counter struct {
	ofTwins bool
	ofTopic bool
	tally   tally
	columns []column // of a file
	strata  map[[2]int64]*stratum
	senders map[string]bool
	bytes   int // that were parsed
	decoder payload.Decoder
}

type stratum struct{ rows, counted int }

// count returns the tally of a part. If limit is positive, count stops after about that many bytes of rows.
func count(ctx context.Context, p history.Part, source string, limit int) (tally, error) {
	c := counter{ofTwins: source == syntax.TwinsSource, tally: tally{}, strata: map[[2]int64]*stratum{}, senders: map[string]bool{}}
	c.ofTopic = !c.ofTwins && source != history.Devices
	read := 0
	err := p.Scan(ctx, func(b *history.Batch) error {
		if b.Page != nil {
			return c.addPage(b)
		}
		for i := range b.Len {
			row := b.Row(i)
			read += len(row.Key) + len(row.Body) + len(row.Readings)
			if weight := c.weigh(c.stratumOf([2]int64{namesIn(row.Body), namesIn(row.Readings) + namesIn(row.Properties)}), row.Key); weight > 0 {
				c.parse(&row, weight)
			}
		}
		if limit > 0 && read >= limit {
			return errEnough
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return nil, err
	}
	for _, column := range c.columns {
		c.tally.addColumn(column.path, column.total)
	}
	return c.tally, nil
}

// namesIn returns a hash of the names in a JSON text, which stands in for the marks of a row without columns.
func namesIn(text []byte) (hash int64) {
	for {
		before, after, found := bytes.Cut(text, []byte(`":`))
		if !found {
			return hash
		}
		for _, c := range before[bytes.LastIndexByte(before, '"')+1:] {
			hash = 131*hash + int64(c)
		}
		text = after
	}
}

// weigh returns how many rows the next row of a stratum stands for, or 0 if the row need not be parsed.
func (c *counter) weigh(s *stratum, sender []byte) (weight int) {
	s.rows++
	isNew := len(c.senders) < maxSenders && !c.senders[string(sender)]
	if isNew {
		c.senders[string(sender)] = true
	}
	switch {
	case c.bytes >= maxBytes:
	case c.bytes < eagerBytes, c.ofTwins, s.rows-s.counted > s.rows/16:
		weight = s.rows - s.counted
	case isNew:
		weight = 1
	}
	s.counted += weight
	return weight
}

// parse counts the members of a row's events. Queries warn of what cannot be read.
func (c *counter) parse(row *history.Row, weight int) {
	if c.ofTopic {
		var record newest.Record
		row.Describe(&record)
		if record.Labeled {
			c.tally.addPeriods()
		}
	}

	c.decoder.Envelope = &sql.Envelope{}
	payload.SetReadings(c.decoder.Envelope, row.Readings)
	c.decoder.Reset(row.Body)
	before := c.decoder.Decompressed()
	batch, _ := c.decoder.Decode(&payload.Format{})
	c.bytes += 1 + len(row.Body) + len(row.Readings) + c.decoder.Decompressed() - before
	for _, event := range batch.Events {
		v, ok := jsontext.Parse(event.JSON)
		if !ok || v.Kind() != windows.Record {
			continue
		}
		members := v.Record().Fields
		if c.ofTwins {
			members = slices.DeleteFunc(members, func(m windows.Field) bool { return m.Name != "tags" && m.Name != "latest" })
		}
		c.tally.addRecord(members, float64(weight))
	}
}

func (c *counter) addPage(b *history.Batch) error {
	page := b.Page.(history.SurveyPage)
	if c.columns == nil {
		for _, f := range page.Fields() {
			c.columns = append(c.columns, column{path: f.Path, shares: map[outline]counts{}})
		}
		if err := c.parseAt(page, b.Selected.Next(0), 0); err != nil { // members that are always null leave no mark
			return err
		}
	}
	for i := range c.columns {
		if err := c.columns[i].add(b, i); err != nil {
			return err
		}
	}
	omitted, others, err := page.Marks()
	if err != nil || omitted == nil {
		return err
	}
	keys, err := page.Vector(history.KeyColumn)
	for i := b.Selected.Next(0); i < history.MaxPageRows && err == nil; i = b.Selected.Next(i + 1) {
		if omitted[i] == 0 && others[i] == 0 {
			continue
		}
		if weight := c.weigh(c.stratumOf([2]int64{omitted[i], others[i]}), keys.Texts[keys.Codes[i]]); weight > 0 {
			err = c.parseAt(page, i, weight)
		}
	}
	return err
}

func (c *counter) parseAt(page history.Page, i, weight int) error {
	columns := history.Body | history.Readings
	if c.ofTopic {
		columns |= history.Key | history.Properties
	}

	var row history.Row
	err := page.Row(i, columns, &row)
	if err == nil {
		c.parse(&row, weight)
	}
	return err
}

func (c *counter) stratumOf(marks [2]int64) *stratum {
	s := c.strata[marks]
	if s == nil && len(c.strata) >= maxStrata {
		marks = [2]int64{} // for all further marks
		s = c.strata[marks]
	}
	if s == nil {
		s = &stratum{}
		c.strata[marks] = s
	}
	return s
}

// column counts the values in a column of a file. Of the pages with the same outline, it reads only the first
// that has values, and takes the others to have the same shares of types.
type column struct {
	path   []string
	total  counts
	shares map[outline]counts
}

// outline is what the statistics say about the types in a page.
type outline struct {
	least, greatest syntax.Type
	full            bool
}

func outlineOf(b history.Bounds) outline {
	switch b.Type {
	case history.Number:
		return outline{typeOf(windows.FloatOf(b.MinFloat)), typeOf(windows.FloatOf(b.MaxFloat)), b.Full}
	case history.Integer:
		return outline{typeOf(windows.BigintOf(b.MinInt)), typeOf(windows.BigintOf(b.MaxInt)), b.Full}
	}
	return outline{typeOf(windows.StringOf(string(b.MinText))), typeOf(windows.StringOf(string(b.MaxText))), b.Full}
}

func (c *column) add(b *history.Batch, index int) error {
	bounds := b.Page.Bounds(index)
	if bounds.Empty {
		return nil
	}
	o := outlineOf(bounds)
	if shares := c.shares[o]; shares != (counts{}) {
		for t, share := range shares {
			c.total[t] += share * float64(b.Len)
		}
		return nil
	}
	v, err := b.Page.Vector(index)
	if err != nil {
		return err
	}
	found := countVector(v, b.Selected)
	for t, n := range found {
		c.total[t] += n
		found[t] = n / float64(b.Len)
	}
	c.shares[o] = found
	return nil
}

func countVector(v *history.Vector, rows history.RowSet) (c counts) {
	rows.And(&v.Present)
	for i := rows.Next(0); i < history.MaxPageRows; i = rows.Next(i + 1) {
		switch v.Type {
		case history.Number:
			c[typeOf(windows.FloatOf(v.Floats[i]))]++
		case history.Integer:
			c[typeOf(windows.BigintOf(v.Ints[i]))]++
		case history.Text:
			c[typeOf(windows.StringOf(string(v.Texts[v.Codes[i]])))]++
		default:
			c[syntax.TypeBoolean]++
		}
	}
	return c
}
