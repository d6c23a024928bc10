package typeapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// The limits of a preview. Each sample shows at most previewReadings readings.
const (
	previewReadings = 20
	previewCPU      = 2 * time.Second // of all decoders
)

// PreviewRequest asks what a type that need not be stored makes of some messages.
type PreviewRequest struct {
	Source
	Samples []driver.Sample `json:"samples"`
}

// Preview has a result for each sample.
type Preview struct {
	Name     string             `json:"name"`
	Devices  string             `json:"devices"`
	Fields   []definition.Field `json:"fields"`
	Warnings []string           `json:"warnings"`
	Results  []driver.Result    `json:"results"`
}

func (h *handler) preview(ctx context.Context, c *rest.Call) error {
	var in PreviewRequest
	return h.decode(ctx, c, &in, &in.Source, "type", func(t *driver.Type) error {
		if len(in.Samples) > maxSamples {
			return invalidf("a preview takes at most %d samples", maxSamples)
		}
		out := Preview{t.Name, t.Devices, t.Fields, append([]string{}, t.Warnings...), []driver.Result{}}
		reader, calls := driver.NewReader(t), &previewCalls{handler: h}
		for i := range in.Samples {
			result, err := reader.Try(&in.Samples[i], h.Past.Now(), calls)
			if err != nil {
				return fmt.Errorf("sample %d: %w", i+1, err)
			}
			result.Readings = slices.Clone(result.Readings[:min(len(result.Readings), previewReadings)])
			for n := range result.Readings { // or the response would hold all readings of each sample
				result.Readings[n].Values = slices.Clone(result.Readings[n].Values)
			}
			out.Results = append(out.Results, result)
		}
		return c.Reply(http.StatusOK, rest.Marshal(out))
	})
}

// previewCalls runs the decoders of one preview.
type previewCalls struct {
	*handler
	took time.Duration
}

func (p *previewCalls) Call(c *sql.UserCall) (windows.Value, error) {
	if p.took >= previewCPU {
		return windows.Value{}, fmt.Errorf("the earlier samples have used up the preview's %v", previewCPU)
	}
	v, took, err := p.Engine.Run(c)
	p.took += took
	return v, err
}
