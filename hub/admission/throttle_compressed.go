package admission

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/sql/payload"
)

// compressedLimit bounds the values that each device sends in compressed messages.
//
// A message of a kilobyte can hold 10,000 events. At the rate of messages that a device may send,
// one device on a slow link could keep the pipelines of its partition busy for good.
//
// Why not apply the limit in the pipelines, which decompress the message anyway: they read a
// partition in order, so they could only discard such messages. Here, the sender can be slowed down.
type compressedLimit struct {
	rate     throttle.Rate
	devices  *throttle.Table // by device, so that more connections or modules gain nothing
	warnings *throttle.Table // by device
	logged   throttle.Bucket // the warnings about all devices
	gauges   sync.Pool
}

// compressedClass is the limit's class in the metric of throttled operations.
const compressedClass = "compressed_values"

func newCompressedLimit(rate throttle.Rate) *compressedLimit {
	return &compressedLimit{
		rate: rate, devices: throttle.NewTable(rate, tableItems),
		warnings: throttle.NewTable(throttle.Rate{N: 1, Per: 10 * time.Minute}, tableItems),
		gauges:   sync.Pool{New: func() any { return new(payload.Gauge) }},
	}
}

// concerns reports whether a message may count against the limit. It is quick for any message.
func (c *compressedLimit) concerns(m ingest.Message) bool {
	if c.rate.N == 0 || payload.IsText(m.Body) {
		return false
	}
	g := c.gauges.Get().(*payload.Gauge)
	defer c.gauges.Put(g)
	return g.Expands(m.Body)
}

// chargeCompressed counts the values of a message, and returns how far its sender is ahead of the rate.
func (l *Limiter) chargeCompressed(id string, body []byte) time.Duration {
	c := l.compressed
	if c.rate.N == 0 || payload.IsText(body) {
		return 0
	}
	g := c.gauges.Get().(*payload.Gauge)
	defer c.gauges.Put(g)
	if values := g.Values(body); values > 0 {
		return c.devices.Reserve(id, l.Elapsed(), values)
	}
	return 0
}

// delayCompressed counts the values of a message, and waits if its sender is over the rate. It
// reports whether it has waited.
func (l *Limiter) delayCompressed(ctx context.Context, id string, body []byte) bool {
	wait := l.chargeCompressed(id, body)
	if wait < throttlePause {
		return false
	}
	l.reportCompressed(id, "delayed")
	l.Sleep(ctx, wait)
	return true
}

// postCompressed counts the values of a request over HTTPS. It refuses the request while the sender's
// earlier requests are over the rate, so a refused request is not decompressed.
func (l *Limiter) postCompressed(id string, batch []ingest.Message) error {
	if !slices.ContainsFunc(batch, l.compressed.concerns) {
		return nil
	}
	if wait := l.compressed.devices.Take(id, l.Elapsed(), 1); wait > 0 {
		l.reportCompressed(id, "refused")
		return &ingest.Throttled{What: "values in compressed messages from one device (throttle.device_compressed_values)", Wait: wait}
	}
	for _, m := range batch {
		l.chargeCompressed(id, m.Body)
	}
	return nil
}

// reportCompressed counts a message that was over the rate, and names its sender in the log now and then.
func (l *Limiter) reportCompressed(id, outcome string) {
	l.counted.WithLabelValues(compressedClass, "device", outcome).Inc()
	c, at := l.compressed, l.Elapsed()
	if c.warnings.Take(id, at, 1) == 0 && c.logged.Take(throttle.Rate{N: 10, Per: time.Minute}, at, 1) == 0 {
		l.logger.Warn("a device is being slowed down because its compressed messages hold so many values that they would delay the pipelines; "+
			"make it send less, or raise throttle.device_compressed_values", "device", id, "limit", c.rate.String())
	}
}

// Parts divides a batch into the parts that are published together, and waits for the rate of
// compressed values before each part. A part has at most Limiter.PartSize messages, and ends after a
// wait, so that a throttled batch makes steady progress. describe returns a message's sender and body.
func Parts[M any](ctx context.Context, l *Limiter, all []M, describe func(*M) (device.Ref, []byte)) iter.Seq[[]M] {
	return func(yield func([]M) bool) {
		first, size := 0, l.PartSize()
		for i := range all {
			sender, body := describe(&all[i])
			if end := i + 1; l.delayCompressed(ctx, sender.Device, body) || end-first == size || end == len(all) {
				if !yield(all[first:end:end]) {
					return
				}
				first = end
			}
		}
	}
}
