package bench

import (
	"fmt"
	"io"
	"os"
	"time"
)

// diskFile is appended to.
type diskFile struct {
	*os.File
	b []byte
}

// openDisk makes a file in dir that is gone after end.
func openDisk(dir string, size int) (f *diskFile, end func(), err error) {
	file, err := os.CreateTemp(dir, "sync-")
	if err != nil {
		return nil, nil, fmt.Errorf("cannot measure the disk's sync time: %w", err)
	}
	return &diskFile{file, make([]byte, size)}, func() { file.Close(); os.Remove(file.Name()) }, nil
}

// append writes size bytes and makes them durable: the least that an
// acknowledgement which survives a power failure can take.
func (f *diskFile) append() (time.Duration, error) {
	start := time.Now()
	_, err := f.Write(f.b)
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return 0, fmt.Errorf("cannot measure the disk's sync time: %w", err)
	}
	return time.Since(start), nil
}

// diskSync prints what it takes to append size bytes to a file in dir, one at a
// time. It returns the median.
func diskSync(dir string, size int, out io.Writer) (time.Duration, error) {
	f, end, err := openDisk(dir, size)
	if err != nil {
		return 0, err
	}
	defer end()
	var lat latencies
	const syncs = 2000
	for range syncs {
		took, err := f.append()
		if err != nil {
			return 0, err
		}
		lat.add(took)
	}
	report(out, "DiskSync", syncs, micros(lat.quantile(0.5)), "p50-µs", micros(lat.quantile(0.99)), "p99-µs")
	return lat.quantile(0.5), nil
}
