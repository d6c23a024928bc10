package cases

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// loadInputs writes the records of the case to their topics. By default, the rules start at the first record.
func (r *folderRun) loadInputs(lenient bool) (err error) {
	c, first := r.Case, windows.MaxTick
	r.twins = twinVersions{}
	if c.Twins != nil {
		r.twins, err = c.loadTwins()
		if err != nil {
			return err
		}
	}
	for _, in := range c.Inputs {
		topic := cmp.Or(in.From, in.Name, sql.DevicesSource)
		if _, twice := r.origins[topic]; twice || !slices.Contains(r.read, topic) {
			return fmt.Errorf("inputs: %s is listed twice, or nothing in the folder reads it; list all messages under %s", topic, sql.DevicesSource)
		}
		in.raw = true
		records, lines, err := in.records(&trial.Source{Name: topic, Devices: topic == sql.DevicesSource}, c, r.engine, lenient)
		if err != nil {
			return fmt.Errorf("cannot load the test input '%s': %w", topic, err)
		}
		r.origins[topic] = origin{&in.Content, lines}
		last := cmp.Or(c.From, trial.Start)
		for i, record := range records {
			untimed := record.Arrival == windows.Unset
			if untimed {
				record.Arrival = last + trial.Step
			}
			if topic == sql.DevicesSource {
				if err := r.applyType(&record, untimed, in.place(lines[i])); err != nil {
					return fmt.Errorf("%s: %w", in.place(lines[i]), err)
				}
			}
			first, last = min(first, record.Arrival), record.Arrival
			r.write(topic, record)
		}
	}
	if c.From == 0 && first != windows.MaxTick {
		c.From = first
	}
	return nil
}

// applyType adds the readings to a device's message. An untimed message arrives when it was measured.
func (r *folderRun) applyType(record *trial.Record, untimed bool, place string) error {
	sender, twin := record.Sender(), device.NewTwin()
	if r.twins[sender] == nil && r.twins.add(fmt.Appendf(nil, `{"deviceId":%q}`, sender.Device)) != nil {
		return errors.New("the message has no sender; set the key 'device'")
	}
	_ = twin.UnmarshalBinary(r.twins.of(record)) // it fails only if the device has no twin at that time
	t := r.Case.folder.Types.Of(sender.Device, &twin)
	if t == nil {
		return nil
	}
	bag := (&partition.Record{Headers: record.Headers}).Header(device.HeaderBag)
	m := &driver.Message{Sender: sender, Bag: device.Bag(bag), Body: record.Payload, Arrival: record.Arrival}
	m.Twin, _ = twinpath.Values(&twin, t.Compiled.TwinPaths)
	reader := driver.NewReader(t.Compiled)
	readings, _, problems := reader.Read(nil, m, trial.Calls(r.engine))
	if measured, ok := reader.Clock(); ok && untimed {
		record.Arrival = max(record.Arrival-trial.Step, measured)
		return r.applyType(record, false, place)
	}
	for _, p := range problems {
		r.remark(place, fmt.Sprintf("the type %s reports %s: %s", t.Name, strings.TrimSpace(string(p.Kind)+" "+p.Field), p.Example))
	}
	record.Headers = append(record.Headers, partition.Header{Key: device.HeaderReadings, Value: readings})
	return nil
}

// readingsPipeline returns a pipeline that writes the expected columns of each reading to a topic of its own name.
func readingsPipeline(e *Expectation) pipeline.Definition {
	var columns []string
	for _, name := range slices.Sorted(maps.Keys(e.columns())) {
		quoted := "[" + strings.ReplaceAll(name, "]", "]]") + "]"
		if name == "$time" {
			quoted = name + " AS " + quoted
		}
		columns = append(columns, quoted)
	}
	d := pipeline.Default()
	d.Name = "expected-readings"
	d.Query = fmt.Sprintf("SELECT %s INTO [%s] FROM devices", cmp.Or(strings.Join(columns, ", "), "*"), d.Name)
	return d
}
