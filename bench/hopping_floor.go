package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"time"

	"github.com/gemello/gemello/bench/floor"
	"github.com/gemello/gemello/persistence/eventlog"
)

// hoppingFloor prints what it costs to scan the job's input, and to write as many rows as the job does.
func hoppingFloor(ctx context.Context, o HoppingOptions, out io.Writer) error {
	job := floor.Job{Seeds: o.Seeds, In: o.In, Out: o.Out, Size: o.Size, Hop: o.Hop, Grace: o.Late}
	size, err := job.Count(ctx)
	if err != nil {
		return err
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: o.Seeds, ClientID: "gemello-bench", Logger: o.Logger})
	if err != nil {
		return err
	}
	defer log.Close()
	in, err := log.Topic(ctx, o.In)
	if err == nil {
		err = log.EnsureTopics(ctx, eventlog.TopicSpec{Name: o.Out, Partitions: in.Partitions})
	}
	if err != nil {
		return err
	}
	debug.FreeOSMemory() // the garbage of counting
	start := usageNow()
	if err := job.Run(ctx, size); err != nil {
		return err
	}
	wall, cpu, records := time.Since(start.at), OwnCPU()-start.cpu, float64(size.Records)
	report(out, fmt.Sprintf("HoppingFloor/size=%s/hop=%s", o.Size, o.Hop), size.Records,
		float64(wall.Nanoseconds())/records, "ns/op", records/wall.Seconds(), "records/s",
		cpu.Seconds()/records*1e6, "cpu-s/M", size.Rows, "rows")
	return nil
}

// FillHopping writes that many test records to the job's input topic.
func FillHopping(ctx context.Context, o HoppingOptions, records int64, out io.Writer) (err error) {
	r := &hoppingRun{HoppingNodesOptions: HoppingNodesOptions{Records: records}}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: o.Seeds, ClientID: "gemello-bench", Logger: o.Logger}); err != nil {
		return err
	}
	defer r.log.Close()
	if err := r.fill(ctx, o.In, bytes.Clone); err != nil {
		return err
	}
	fmt.Fprintf(out, "Wrote %d records to the topic %s.\n", records, o.In)
	return nil
}
