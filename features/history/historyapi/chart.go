package historyapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

// Limits of a chart.
const (
	defaultChartPoints = 600 // of each field
	maxChartPoints     = 1000
	newestMessages     = 20
	previewBytes       = 1000 // of each of the newest messages
)

// paceChartBytes is how many bytes of messages take about a millisecond to read.
const paceChartBytes = 128 << 10

type chartJSON struct {
	From      string           `json:"from"`
	To        string           `json:"to"`
	StepMs    int64            `json:"stepMs"`
	Messages  int64            `json:"messages"`
	Fields    []chartFieldJSON `json:"fields"`
	Truncated bool             `json:"truncated"`
	Newest    []chartMessage   `json:"newest"`
	Warnings  []warning.Coded  `json:"warnings"`
}

type chartMessage struct {
	Time      string `json:"time"`
	Measured  string `json:"measured,omitempty"`
	Text      string `json:"text"`
	Encoding  string `json:"encoding,omitempty"`
	Corrected bool   `json:"corrected,omitempty"`
}

// deviceChart answers with the numeric fields of one device's messages, thinned out for a chart, and
// with the newest messages. A chart is useful even if a file is damaged, so such a file is skipped and
// named in a warning. The call's context bounds only the wait for a place.
func (h *handler) deviceChart(ctx context.Context, c *rest.Call) error {
	r, err := h.parseDeviceRequest(c)
	if err != nil {
		return err
	}
	r.skipDamaged = true
	text := c.R.URL.Query().Get("points")
	points, err := strconv.Atoi(cmp.Or(text, strconv.Itoa(defaultChartPoints)))
	if err != nil || points < minChartPoints || points > maxChartPoints {
		return fmt.Errorf("%w: invalid value %.20q for 'points'; use a number from %d to %d", device.ErrArgument, text, minChartPoints, maxChartPoints)
	}
	place, err := h.Budget.AdmitRead(ctx)
	if err != nil {
		return err
	}
	defer place.Release()
	ctx, cancel := h.admin.Endless(c)
	defer cancel()
	chart, err := h.readChart(ctx, &r, points)
	if err != nil {
		return explain(ctx, err)
	}
	return c.Reply(http.StatusOK, rest.Marshal(chart))
}

func (h *handler) readChart(ctx context.Context, r *deviceRequest, points int) (*chartJSON, error) {
	past, err := h.openDevice(ctx, r, history.Time|history.Body|history.Readings)
	if err != nil {
		return nil, err
	}
	defer past.close()
	var (
		count   int64
		unpaced int
		newest  newestRing
		reducer = newChartReducer(r.Range, points)
	)
	err = past.each(ctx, func(m *selected) error {
		// Unlike a download, a chart cannot show which module a value came from.
		if string(m.Module) != r.Module {
			return nil
		}
		if len(m.Readings) == 0 {
			reducer.add(m.first, m.Body)
		}
		for _, reading := range m.readings {
			if !r.Measured {
				reading.Time = m.Time
			}
			reducer.add(reading.Time, reading.JSON)
		}
		newest.add(m)
		count++
		if unpaced += len(m.Body) + len(m.Readings); unpaced < paceChartBytes {
			return nil
		}
		unpaced = 0
		return h.Budget.Pace(ctx)
	}, func(float64) error { return nil })
	if err != nil {
		return nil, err
	}
	chart := &chartJSON{
		From: string(pastsql.AppendTime(nil, r.FromMillis())), To: string(pastsql.AppendTime(nil, r.ToMillis())), StepMs: reducer.step, Messages: count,
		Fields: reducer.result(), Truncated: reducer.truncated,
		Newest: []chartMessage{}, Warnings: append([]warning.Coded{}, past.warnings()...),
	}
	for i := newest.added - 1; i >= max(newest.added-newestMessages, 0); i-- {
		m := preview(newest.slot(i))
		if r.Measured {
			m.Measured = string(pastsql.AppendTime(nil, newest.slot(i).at))
		}
		chart.Newest = append(chart.Newest, m)
	}
	return chart, nil
}

// newestRing keeps the newest messages in order. Most messages are newer than all before them, and then
// only replace the oldest.
type newestRing struct {
	slots [newestMessages]keptMessage
	added int
}

type keptMessage struct {
	at, arrival int64 // at is selected.last
	body        []byte
	corrected   bool
}

func (n *newestRing) slot(i int) *keptMessage { return &n.slots[i%newestMessages] }

func (n *newestRing) add(m *selected) {
	oldest := n.slot(n.added)
	if n.added >= newestMessages && m.last < oldest.at {
		return
	}
	*oldest = keptMessage{m.last, m.Time, append(oldest.body[:0], m.Body...), device.Readings(m.Readings).IsCorrected()}
	for i := n.added; i > max(n.added-newestMessages+1, 0) && n.slot(i).at < n.slot(i-1).at; i-- {
		*n.slot(i), *n.slot(i - 1) = *n.slot(i - 1), *n.slot(i)
	}
	n.added++
}

// preview returns the beginning of a message as text.
func preview(kept *keptMessage) chartMessage {
	m := chartMessage{Time: string(pastsql.AppendTime(nil, kept.arrival)), Corrected: kept.corrected}
	if utf8.Valid(kept.body) {
		m.Text = string(kept.body)
	} else if m.Text = api.ShowValue(kept.body).Decompressed; m.Text == "" {
		m.Text, m.Encoding = base64.StdEncoding.EncodeToString(kept.body), "base64"
	}
	if len(m.Text) > previewBytes {
		m.Text = strings.ToValidUTF8(m.Text[:previewBytes], "") + "…"
	}
	return m
}
