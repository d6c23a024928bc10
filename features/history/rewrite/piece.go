package rewrite

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	// A piece takes no further file or part of the log once it has reached one of these limits.
	pieceRows, pieceExtents = 100_000, 32
	// maxDevices is the number of changed devices beyond which a piece is repaired for all devices.
	maxDevices = 1000
	// paceEvery is longer than for a query, because merges and imports wait for the piece.
	paceEvery = 10 * time.Millisecond
)

// newestPiece cuts a piece from the end of a period. The piece begins where a file begins, so that few files are
// written twice.
func newestPiece(extents []history.PartInfo, period windows.Span) pastsql.Piece {
	slices.SortFunc(extents, func(a, b history.PartInfo) int { return cmp.Compare(b.MinTime, a.MinTime) })

	p := pastsql.Piece{Arrived: period}
	for i, e := range extents {
		grown := period.WithFromMillis(max(e.MinTime, period.FromMillis()))
		hasRoom := p.Rows < pieceRows && i < pieceExtents
		if hasRoom || grown == p.Arrived {
			p.Arrived = grown
			p.Rows += e.Rows
		} else {
			p.RowsLeft += e.Rows
		}
	}

	if p.RowsLeft == 0 {
		p.Arrived = period
	}
	return p
}

// piece collects the times at which the readings of a piece change.
type piece struct {
	pastsql.Piece
	reread  history.Reread
	pace    func() error
	paced   time.Time
	devices map[string]windows.Span
}

// read is a [history.Reread].
func (p *piece) read(row *history.Row, recorded int64) (_ []byte, err error) {
	if time.Since(p.paced) >= paceEvery {
		if err := p.pace(); err != nil {
			return nil, err
		}
		p.paced = time.Now()
	}
	after := *row
	after.Readings, err = p.reread(row, recorded)
	if err == nil && !bytes.Equal(after.Readings, row.Readings) {
		times := measured.Times(row).Join(measured.Times(&after)) // a reading can move to another window
		p.Changed = p.Changed.Join(times)
		if len(p.devices) <= maxDevices {
			p.devices[string(row.Key)] = p.devices[string(row.Key)].Join(times)
		}
	}
	return after.Readings, err
}

func (p *piece) readBatch(b *history.Batch) (err error) {
	for i := 0; i < b.Len && err == nil; i++ {
		_, err = p.read(new(b.Row(i)), b.Time[i])
	}
	return err
}

func (p *piece) spans() (list []recorder.DeviceSpan) {
	if len(p.devices) > maxDevices {
		return []recorder.DeviceSpan{{Span: p.Changed}}
	}
	for id, times := range p.devices {
		list = append(list, recorder.DeviceSpan{Device: id, Span: times})
	}
	return list
}
