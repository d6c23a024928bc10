package session

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/values"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// sampleBytes limits the first rows of a result, which decide the types of columns that have no type.
const sampleBytes = 96 << 10

// columnsOf returns the columns that a client is told.
func columnsOf(result []sql.Column, sample [][]windows.Value) []catalog.Column {
	columns := make([]catalog.Column, len(result))
	for i, c := range result {
		if c.Type == syntax.TypeUnknown {
			c.Type = values.Guess(sample, i)
		}
		columns[i] = catalog.Column{Name: c.Name, OID: catalog.TypeOID(c.Type)}
	}
	return columns
}

func itemBytes(item resultItem) int {
	n := 48 + len(item.Notice)
	for i := range item.Row {
		n += 24 + sql.SizeOf(&item.Row[i])
	}
	return n
}

// sample returns the first rows of the result if any column has no type. The portal keeps those rows.
func (p *portal) sample(result []sql.Column) (rows [][]windows.Value, err error) {
	if !slices.ContainsFunc(result, func(c sql.Column) bool { return c.Type == syntax.TypeUnknown }) {
		return nil, nil
	}
	for size := 0; p.spool != nil && size < sampleBytes; {
		item, ok, err := nextItem(p.spool)
		if err != nil {
			return nil, p.statement.locate(err)
		} else if !ok {
			break
		}
		if err := p.keep(item); err != nil {
			return nil, err
		}
		size += itemBytes(item)
	}
	for _, item := range p.ready {
		if item.Row != nil {
			rows = append(rows, item.Row)
		}
	}
	return rows, nil
}

// keep adds an item to those in memory.
func (p *portal) keep(item resultItem) error {
	p.ready = append(p.ready, item)
	return p.memory.Grow(int64(itemBytes(item)))
}

// next returns the next item of the result, or false at the end.
func (p *portal) next() (item resultItem, ok bool, err error) {
	if len(p.ready) > 0 {
		item, ok, p.ready = p.ready[0], true, p.ready[1:]
	} else if p.spool != nil {
		item, ok, err = nextItem(p.spool)
	}
	if p.ctx.Err() != nil {
		return item, false, context.Cause(p.ctx)
	} else if err != nil {
		return item, false, p.statement.locate(err)
	}
	return item, ok, nil
}

// rowIsNext waits for the next item of the result, and reports whether that item is a row.
func (p *portal) rowIsNext() bool {
	if len(p.ready) > 0 {
		return p.ready[0].Row != nil
	}
	if p.spool == nil {
		return false
	}
	kind, ok := p.spool.FirstByte()
	return ok && kind != noticeKind
}

func (s *Session) sendColumns(columns []catalog.Column, f formats) {
	fields := make([]pgproto3.FieldDescription, len(columns))
	for i, c := range columns {
		fields[i] = pgproto3.FieldDescription{
			Name: []byte(wire.Clean(c.Name)), DataTypeOID: c.OID, DataTypeSize: values.Size(c.OID), TypeModifier: -1, Format: f.of(i),
		}
	}
	s.out.Send(&pgproto3.RowDescription{Fields: fields})
}

// warnOfColumn tells the client, once for each column, that it does not get some values as they are.
func (s *Session) warnOfColumn(p *portal, column int, example *windows.Value, which, outcome string) {
	if !p.misfits[column] {
		p.misfits[column] = true
		s.warn(wire.Warning, fmt.Sprintf("the column %q has %s, such as %.60s, and they are %s",
			p.columns[column].Name, which, jsontext.AppendValue(nil, example), outcome))
	}
}

// sendRows sends the next rows of a portal, but no more than a positive limit. It returns their number.
// It also passes on the notices or the error after those rows, because a client that expects one row never asks for more.
func (s *Session) sendRows(p *portal, f formats, limit int64) (n int64, err error) {
	s.encoder.Zone = nil
	if zone, ok := timezone.Find(s.settings.Zone()); ok {
		s.encoder.Zone = zone
	}
	row := pgproto3.DataRow{Values: make([][]byte, len(p.columns))}
	buffer := make([]byte, 0, 256) // never nil, because nil is NULL
	for s.out.Err() == nil && (limit <= 0 || n < limit || !p.rowIsNext()) {
		item, ok, err := p.next()
		if !ok {
			return n, err
		}
		if item.Row == nil {
			s.warn(wire.Warning, item.Notice)
			continue
		}
		buffer = buffer[:0]
		for i, c := range p.columns {
			v := &item.Row[i]
			if row.Values[i] = nil; v.IsNull() {
				continue
			}
			grown, fits := s.encoder.Append(buffer, v, c.OID, f.of(i) == pgproto3.BinaryFormat)
			if fits {
				row.Values[i], buffer = grown[len(buffer):], grown
			}
			switch {
			case !fits && c.OID == pgtype.Int4OID:
				return n, wire.Errorf(wire.NumberOutOfRange, "the value %s of the column %q is out of range for an integer; cast to bigint instead", jsontext.AppendValue(nil, v), c.Name)
			case !fits:
				s.warnOfColumn(p, i, v, "values that do not fit its type", "returned as NULL; cast the column to text to see them")
			case c.OID != pgtype.Float8OID || !values.IsLong(v):
			case v.Kind() == windows.Bigint:
				s.warnOfColumn(p, i, v, "whole numbers with more digits than its type", "rounded; cast the column to text to see them")
			default:
				s.warnOfColumn(p, i, v, "numbers beyond the range of bigint", "rounded to about 16 digits")
			}
		}
		s.sendRow(p, &row)
		n++
	}
	return n, s.out.Err()
}
