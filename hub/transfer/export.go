package transfer

import (
	"bufio"
	"context"
	"errors"
	"io"
)

// export writes the devices, and the configurations if they are asked for. A run that is
// interrupted leaves nothing of a blob, so the next one begins anew.
func (w *run) export(ctx context.Context) error {
	total, err := w.Registry.Devices(ctx)
	if err != nil {
		return err
	}
	devices := int64(0)
	err = w.stream(ctx, w.record.OutputBlob, func(line func([]byte) error) error {
		return w.Registry.Export(ctx, !w.record.WithoutKeys, func(text []byte) error {
			// Modules count as well: there may be more lines than devices.
			if devices++; devices%exportLook == 0 {
				w.record.Progress = int(min(99, 99*devices/max(total, 1)))
				if err := w.saveInTime(ctx); err != nil {
					return err
				}
			}
			return line(text)
		})
	})
	if err != nil || !w.record.Configurations {
		return err
	}
	return w.stream(ctx, w.record.ConfigurationsBlob, func(line func([]byte) error) error {
		return w.Registry.ExportConfigurations(ctx, !w.record.WithoutKeys, line)
	})
}

// exportLook is after how many lines the progress is looked at.
const exportLook = 1000

// stream writes lines to a blob while they are made.
func (w *run) stream(ctx context.Context, blob string, lines func(line func([]byte) error) error) error {
	out, in := io.Pipe()
	made := make(chan error, 1)
	go func() {
		text := bufio.NewWriterSize(in, 256<<10)
		err := lines(func(line []byte) error {
			_, _ = text.Write(line)
			_, err := text.WriteString("\r\n") // has the error of all writes before
			return err
		})
		if err == nil {
			err = text.Flush()
		}
		made <- err
		in.CloseWithError(err)
	}()
	err := w.write(ctx, blob, out)
	out.CloseWithError(errReader)
	if e := <-made; e != nil && (err == nil || !errors.Is(e, errReader)) {
		return e
	}
	return err
}

// errReader ends the making of lines that nobody reads any more.
var errReader = errors.New("cannot continue the device export, because the upload of the export file has stopped")
