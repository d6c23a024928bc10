package typeapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/twinpath"
)

// The limits of the recent messages that a request gets.
const (
	sampledDevices = 200
	maxSamples     = 100
	perDevice      = 20
	maxSampleBytes = 16 << 10  // of one message
	maxSamplesSize = 768 << 10 // of all messages with their twins and properties
)

// Samples is the response with recent messages.
type Samples struct {
	Samples []driver.Sample `json:"samples"`
}

func (h *handler) samples(ctx context.Context, c *rest.Call) error {
	list, err := h.recent(ctx, c, c.R.URL.Query().Get("devices"))
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(Samples{list}))
}

// recent returns recent messages of the devices that a condition selects, with their current twins. The
// newest message of each device comes first, so that a busy device does not crowd out the others.
func (h *handler) recent(ctx context.Context, c *rest.Call, condition string) ([]driver.Sample, error) {
	if condition == "" {
		return nil, invalidf("give the parameter devices, a condition such as tags.model = 'th-200'")
	}
	selector, err := twins.ParseSelector(condition)
	if err != nil {
		return nil, err
	}
	ids, err := h.findDevices(ctx, sampledDevices, selector)
	if err != nil || len(ids) == 0 {
		return []driver.Sample{}, err
	}
	slices.Sort(ids)
	newest, err := h.newestMessages(ctx, c, ids)
	if err != nil {
		return nil, err
	}
	list, size, twinOf := []driver.Sample{}, 0, map[string][]byte{}
	for round := range perDevice {
		for _, id := range ids {
			if round >= len(newest[id]) || len(list) == maxSamples {
				continue
			}
			if twinOf[id] == nil {
				doc, err := h.Fleet.Twin(ctx, device.Ref{Device: id})
				if err != nil {
					return nil, err
				}
				whole, _ := twinpath.Values(&doc.Twin, [][]string{nil})
				twinOf[id] = jsontext.AppendValue(nil, &whole[0])
			}
			row := &newest[id][round]
			if size += len(row.Body) + len(row.Properties) + len(twinOf[id]); size > maxSamplesSize {
				return list, nil
			}
			list = append(list, sampleOf(id, twinOf[id], row))
		}
	}
	return list, nil
}

func sampleOf(id string, twin []byte, row *history.Row) driver.Sample {
	s := driver.Sample{Device: id, Twin: twin, Properties: maps.Collect(history.EachProperty(row.Properties)), Arrival: time.UnixMilli(row.Time).UTC()}
	if utf8.Valid(row.Body) && payload.IsText(row.Body) {
		s.Body = string(row.Body)
	} else {
		s.Base64 = base64.StdEncoding.EncodeToString(row.Body)
	}
	return s
}

// newestMessages returns the newest messages of each device, newest first. It reads a longer range only
// while it has found few messages.
func (h *handler) newestMessages(ctx context.Context, c *rest.Call, ids []string) (map[string][]history.Row, error) {
	place, err := h.Past.Admit(ctx, c.User)
	if err != nil {
		return nil, err
	}
	defer place.Release()
	newest, found, keep := map[string][]history.Row{}, 0, min(perDevice, 1+2*maxSamples/len(ids))
	visit := func(b *history.Batch) error {
		for i := range b.Len {
			row, id := b.Row(i), string(b.Key[i])
			if len(row.Module) > 0 || len(row.Body)+len(row.Properties) > maxSampleBytes {
				continue
			}
			at, _ := slices.BinarySearchFunc(newest[id], row.Time, func(r history.Row, t int64) int { return cmp.Compare(t, r.Time) })
			if found++; at < keep {
				list := slices.Insert(newest[id], at, history.Row{Time: row.Time, Body: slices.Clone(row.Body), Properties: slices.Clone(row.Properties)})
				newest[id] = list[:min(len(list), keep)]
			}
		}
		return nil
	}
	now := h.Past.Now()
	f := history.Filter{From: now.UnixMilli() + 1, Keys: ids, Columns: history.Key | history.Module | history.Time | history.Properties | history.Body}
	for _, span := range []time.Duration{10 * time.Minute, 24 * time.Hour, 7 * 24 * time.Hour} {
		if f.To, f.From = f.From, now.Add(-span).UnixMilli(); found >= perDevice {
			break
		}
		if err := scan(ctx, place.Options(false).Reader, f, visit); err != nil {
			return nil, place.Explain(ctx, err)
		}
	}
	return newest, nil
}

func scan(ctx context.Context, r history.Reader, f history.Filter, visit func(*history.Batch) error) error {
	s, err := r.Open(ctx, history.Devices, f)
	if err != nil {
		return err
	}
	defer s.Close()
	for _, p := range s.Parts {
		if err := p.Scan(ctx, visit); err != nil {
			return err
		}
	}
	return nil
}
