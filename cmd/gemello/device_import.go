package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

// maxImportErrors are printed; the rest is counted.
const maxImportErrors = 20

func newDeviceImportCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import [FILE]",
		Short: "Import devices from a gemello or Azure IoT Hub export",
		Long: "Import devices with their keys and twins from FILE or standard input. The input has one JSON object per line, " +
			"as written by \"gemello device export\" or by an Azure IoT Hub export job.\n\n" +
			"Each line is imported independently. Rejected lines are reported with their line number and error, and the " +
			"exit code is then 1.\n\n" +
			"A device that already exists with identical data is not an error. You can therefore repeat an interrupted " +
			"import, or resume it with --from-line.\n\n" +
			"To restore existing devices from an export, add --update. Their keys, status, tags and desired properties " +
			"are then replaced by those in the export.",
		Args: cobra.MaximumNArgs(1),
	}
	f := addAdminFlags(a, cmd)
	im := &deviceImport{complaints: a.stderr, progress: a.progress}
	cmd.Flags().BoolVar(&im.update, "update", false, "overwrite existing devices instead of reporting them as errors")
	cmd.Flags().IntVar(&im.from, "from-line", 1, "start at this line number")
	report := cmd.Flags().String("refused", "", "write all rejected lines and their errors to this new file, one JSON object per line")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if im.from < 1 {
			return config.Usagef("invalid value \"%d\" for --from-line; use 1 or more", im.from)
		}
		in := a.stdin
		if len(args) == 1 && args[0] != "-" {
			file, err := os.Open(args[0])
			if err != nil {
				return config.Usagef("device import: cannot read the input: %v; specify a readable file, or - for standard input", err)
			}
			defer file.Close()
			in = file
		}
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			im.client = c.patient()
			defer im.client.Close()
			if *report != "" {
				file, err := os.OpenFile(*report, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
				if err != nil {
					return config.Usagef("device import: cannot create the file for --refused: %v; specify a file that does not exist yet", err)
				}
				im.refused = file
			}
			err := errors.Join(im.run(ctx, in), im.closeRefused())
			if f.json {
				if e := f.printJSON(&im.total); err == nil {
					err = e
				}
			} else if _, e := fmt.Fprintf(a.stdout, "imported %d devices, %d unchanged, %d failed\n", im.total.Imported, im.total.Unchanged, im.total.Failed); err == nil {
				err = e
			}
			if err == nil && im.total.Failed > 0 {
				err = fmt.Errorf("device import: %d devices failed to import", im.total.Failed)
			}
			return err
		})
	}
	return cmd
}

// importResult is the node's answer to a chunk, and the sum of all.
type importResult struct {
	Imported  int               `json:"imported"`
	Unchanged int               `json:"unchanged"`
	Failed    int               `json:"failed"`
	Refused   []json.RawMessage `json:"refused,omitempty"`
	Next      int               `json:"next"` // the line to go on with
}

// deviceImport sends lines to the node, chunk by chunk: a later chunk may hold
// the same device again.
type deviceImport struct {
	client     *adminClient
	update     bool
	from       int
	complaints io.Writer
	progress   *progress
	refused    *os.File // nil: none
	total      importResult
}

// closeRefused leaves no file when nothing was refused: the same line works again.
func (im *deviceImport) closeRefused() error {
	if im.refused == nil {
		return nil
	}
	err := im.refused.Close()
	if im.total.Failed == 0 {
		return errors.Join(err, os.Remove(im.refused.Name()))
	}
	return err
}

func (im *deviceImport) run(ctx context.Context, in io.Reader) error {
	chunks := api.NewImportChunks(in, im.from)
	im.total.Next = im.from
	for chunks.Next() {
		chunk := chunks.Chunk()
		if chunk.First == im.from && bytes.HasPrefix(bytes.TrimSpace(chunk.Text), []byte("[")) {
			return config.Usagef("device import: the input is a JSON array, but must have one JSON object per line; convert it with: jq -c '.[]' FILE")
		}
		for _, f := range chunk.Faults {
			if err := im.refuse(f); err != nil {
				return im.stopped(err)
			}
		}
		if err := im.send(ctx, chunk.Text); err != nil {
			return im.stopped(err)
		}
	}
	if err := chunks.Err(); err != nil {
		return im.stopped(err)
	}
	if im.total.Next == im.from {
		fmt.Fprintln(im.complaints, "the input has no lines to import; check that the export succeeded")
	}
	return nil
}

func (im *deviceImport) stopped(err error) error {
	return fmt.Errorf("device import: %w; all lines before line %d were processed, so resume with --from-line %d", err, im.total.Next, im.total.Next)
}

func (im *deviceImport) send(ctx context.Context, chunk []byte) error {
	q := url.Values{"line": {strconv.Itoa(im.total.Next)}}
	if im.update {
		q.Set("mode", "createOrUpdate")
	}
	resp, err := im.client.Request(ctx, "POST", "/import", q, nil, chunk)
	if err != nil {
		var stopped *client.Error
		var r importResult
		if errors.As(err, &stopped) && json.Unmarshal(stopped.Body, &r) == nil && r.Next > 0 {
			return errors.Join(err, im.add(&r))
		}
		return err
	}
	defer resp.Body.Close()
	var r importResult
	if err := json.NewDecoder(resp.Body).Decode(&r); err != nil {
		return fmt.Errorf("cannot decode the node's response: %w", err)
	}
	return im.add(&r)
}

// add tells what the node refused and counts the rest.
func (im *deviceImport) add(r *importResult) error {
	for _, line := range r.Refused {
		if err := im.complain(line); err != nil {
			return err
		}
	}
	im.progress.add(r.Imported+r.Unchanged+r.Failed, "lines")
	im.total.Imported += r.Imported
	im.total.Unchanged += r.Unchanged
	im.total.Failed += r.Failed
	im.total.Next = r.Next
	return nil
}

// refuse counts a line that can't go to the node.
func (im *deviceImport) refuse(f api.LineFault) error {
	im.total.Failed++
	line, err := json.Marshal(f.Refused())
	if err != nil {
		return err
	}
	return im.complain(line)
}

func (im *deviceImport) complain(line json.RawMessage) error {
	if im.refused != nil {
		if _, err := im.refused.Write(append(line, '\n')); err != nil {
			return fmt.Errorf("--refused: %w", err)
		}
	}
	var r struct {
		Line                    int
		DeviceID, Code, Message string
		Number                  int
	}
	if err := json.Unmarshal(line, &r); err != nil {
		return fmt.Errorf("cannot decode the node's response: %w", err)
	}
	switch len(im.total.Refused) {
	case maxImportErrors:
		return nil
	case maxImportErrors - 1:
		fmt.Fprintln(im.complaints, "more lines were rejected; use --refused FILE to see all of them")
	default:
		fmt.Fprintf(im.complaints, "line %d: %s: %s (%d %s)\n", r.Line, config.QuoteValue(r.DeviceID), printable.Text(r.Message), r.Number, r.Code)
	}
	im.total.Refused = append(im.total.Refused, line)
	return nil
}
