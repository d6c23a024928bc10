package past

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

const (
	dayMillis  = 24 * 60 * 60 * 1000
	partitions = 8
	// firstSeq gives every sequence number eight digits, so that a reading has about 100 bytes.
	firstSeq = 10_000_000
)

// fleet generates the readings of devices that send at a steady pace, and remembers what the answers
// must be. Each measured value is random within a wide range, which compresses worse than the slowly
// changing values of real sensors.
type fleet struct {
	devices int
	each    int           // readings of each device
	start   time.Time     // before the first reading
	span    time.Duration // from start until after the last reading

	bodyBytes int64
	hottest   []int  // by device, in hundredths of a degree
	hours     []hour // from that of start on
	low       int64  // the readings whose pressure is below lowPressure
}

func newFleet(o *Options, now time.Time) *fleet {
	return &fleet{
		devices: o.Devices, span: time.Duration(o.Days) * 24 * time.Hour, each: o.Readings / o.Devices, hottest: make([]int, o.Devices),
		start: now.UTC().Truncate(24*time.Hour).AddDate(0, 0, -o.Days),
	}
}

func (f *fleet) readings() int64 { return int64(f.each) * int64(f.devices) }

// daysBeforeEnd returns the midnight that is some days before the end of the readings, as SQL.
func (f *fleet) daysBeforeEnd(days int) string {
	return quote(f.start.Add(f.span).AddDate(0, 0, -days).Format(time.RFC3339))
}

// DeviceID returns the ID of the device with a number, which begins at 0.
func DeviceID(i int) string { return fmt.Sprintf("sensor-%07d", i) }

// keys returns the ID and the partition of each device.
func (f *fleet) keys() (keys [][]byte, places []int32) {
	keys, places = make([][]byte, f.devices), make([]int32, f.devices)
	for i := range keys {
		keys[i] = []byte(DeviceID(i))
		places[i] = eventlog.Partition(keys[i], partitions)
	}
	return keys, places
}

// rows yields all readings in the order of their arrival, and stops when ctx ends. The devices take
// turns, and each message is a little late at random.
func (f *fleet) rows(ctx context.Context) iter.Seq[*history.Row] {
	keys, places := f.keys()
	return func(yield func(*history.Row) bool) {
		random, spacing := rand.New(rand.NewPCG(1, 1)), float64(f.span.Milliseconds())/float64(f.readings())
		var offsets [partitions]int64
		var row history.Row
		for n := 0; n < f.each && ctx.Err() == nil; n++ {
			for device := range f.devices {
				row.Key, row.Partition, row.Offset = keys[device], places[device], offsets[places[device]]
				row.Time = f.start.UnixMilli() + int64((float64(n)*float64(f.devices)+float64(device)+random.Float64())*spacing)
				offsets[row.Partition]++
				temperature := 1000 + device*7919%3000 + random.IntN(2000) // each device has its own climate
				b := appendFixed(append(row.Body[:0], `{"temperature":`...), temperature, 100)
				humidity, pressure := 3000+random.IntN(4000), 10_000+random.IntN(500)
				b = appendFixed(append(b, `,"humidity":`...), humidity, 100)
				b = appendFixed(append(b, `,"pressure":`...), pressure, 10)
				b = strconv.AppendInt(append(b, `,"seq":`...), int64(firstSeq+n), 10)
				row.Body = append(b, `,"state":"measuring","ok":true}`...)
				f.hottest[device], f.bodyBytes = max(f.hottest[device], temperature), f.bodyBytes+int64(len(row.Body))
				if f.note(row.Time, humidity, pressure); !yield(&row) {
					return
				}
			}
		}
	}
}

// hour has the readings of an hour, with the sum of their humidities in hundredths.
type hour struct{ readings, humidity int64 }

// note remembers what a reading adds to the answers of panels.
func (f *fleet) note(arrival int64, humidity, pressure int) {
	const hourMillis = dayMillis / 24
	i := int(arrival/hourMillis - f.start.UnixMilli()/hourMillis)
	for len(f.hours) <= i {
		f.hours = append(f.hours, hour{})
	}
	f.hours[i].readings++
	f.hours[i].humidity += int64(humidity)
	if pressure < 10*lowPressure {
		f.low++
	}
}

// appendFixed appends value/scale with as many decimals as scale, a power of ten, has zeros.
func appendFixed(b []byte, value, scale int) []byte {
	b = strconv.AppendInt(b, int64(value/scale), 10)
	point := len(b)
	b = strconv.AppendInt(b, int64(scale+value%scale), 10)
	b[point] = '.'
	return b
}
