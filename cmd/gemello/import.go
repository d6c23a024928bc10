package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

// maxImportErrors are printed; the rest is counted.
const maxImportErrors = 20

// importResult is the outcome of a part of an import, and the sum of all parts.
type importResult struct {
	Imported  int               `json:"imported"`
	Unchanged int               `json:"unchanged"`
	Failed    int               `json:"failed"`
	Refused   []json.RawMessage `json:"refused,omitempty"`
	Next      int               `json:"next"` // the line to go on with
}

// fileImport is what the import commands share: their flags, and how they report progress,
// rejected lines and the result.
type fileImport struct {
	*adminFlags
	noun    string // what a line holds, such as "device"
	update  bool
	from    int
	report  string   // --refused
	refused *os.File // nil: none
	total   importResult
}

func addImportFlags(a *app, cmd *cobra.Command, noun string) *fileImport {
	im := &fileImport{adminFlags: addAdminFlags(a, cmd), noun: noun}
	cmd.Flags().BoolVar(&im.update, "update", false, "overwrite existing "+noun+"s instead of reporting them as errors")
	cmd.Flags().IntVar(&im.from, "from-line", 1, "start at this line number")
	cmd.Flags().StringVar(&im.report, "refused", "", "write all rejected lines and their errors to this new file, one JSON object per line")
	return im
}

// run opens the input that args name, and prints the result of send. send passes the outcome of each
// part of the input to add.
func (im *fileImport) run(args []string, send func(context.Context, *adminClient, io.Reader) error) error {
	command := commandName(im.cmd)
	if im.from < 1 {
		return config.Usagef("invalid value \"%d\" for --from-line; use 1 or more", im.from)
	}
	in := im.app.stdin
	if len(args) == 1 && args[0] != "-" {
		file, err := os.Open(args[0])
		if err != nil {
			return config.Usagef("%s: cannot read the input: %v; specify a readable file, or - for standard input", command, err)
		}
		defer file.Close()
		in = file
	}
	return im.withClient(im.cmd, func(ctx context.Context, c *adminClient) error {
		c = c.patient()
		defer c.Close()
		if im.report != "" {
			file, err := os.OpenFile(im.report, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return config.Usagef("%s: cannot create the file for --refused: %v; specify a file that does not exist yet", command, err)
			}
			im.refused = file
		}
		im.total.Next = im.from
		err := send(ctx, c, in)
		var usage *config.UsageError
		if err != nil && !errors.As(err, &usage) {
			if im.total.Next > 1 {
				err = fmt.Errorf("%s: %w; all lines before line %d were processed, so resume with --from-line %d", command, err, im.total.Next, im.total.Next)
			} else {
				err = fmt.Errorf("%s: %w; fix the cause, then run the whole import again", command, err)
			}
		} else if err == nil && im.total.Next == im.from {
			fmt.Fprintln(im.app.stderr, "the input has no lines to import; check that the export succeeded")
		}
		err = errors.Join(err, im.closeRefused())
		if err := cmp.Or(err, im.printTotal()); err != nil || im.total.Failed == 0 {
			return err
		}
		return fmt.Errorf("%s: %d %ss failed to import", command, im.total.Failed, im.noun)
	})
}

func (im *fileImport) printTotal() error {
	if im.json {
		return im.printJSON(&im.total)
	}
	_, err := fmt.Fprintf(im.app.stdout, "imported %d %ss, %d unchanged, %d failed\n", im.total.Imported, im.noun, im.total.Unchanged, im.total.Failed)
	return err
}

// closeRefused leaves no file when nothing was refused: the same line works again.
func (im *fileImport) closeRefused() error {
	if im.refused == nil {
		return nil
	}
	err := im.refused.Close()
	if im.total.Failed == 0 {
		return errors.Join(err, os.Remove(im.refused.Name()))
	}
	return err
}

// add reports the rejected lines of a part, and counts all of its lines.
func (im *fileImport) add(r *importResult) error {
	for _, line := range r.Refused {
		if err := im.complain(line); err != nil {
			return err
		}
	}
	im.app.progress.add(r.Imported+r.Unchanged+r.Failed, "lines")
	im.total.Imported += r.Imported
	im.total.Unchanged += r.Unchanged
	im.total.Failed += r.Failed
	im.total.Next = r.Next
	return nil
}

// refuse reports and counts one rejected line.
func (im *fileImport) refuse(refused any) error {
	im.total.Failed++
	line, err := json.Marshal(refused)
	if err != nil {
		return err
	}
	return im.complain(line)
}

func (im *fileImport) complain(line json.RawMessage) error {
	if im.refused != nil {
		if _, err := im.refused.Write(append(line, '\n')); err != nil {
			return fmt.Errorf("--refused: %w", err)
		}
	}
	var r struct {
		Line, Number                                int
		DeviceID, RegistrationID, EnrollmentGroupID string
		Code, Message                               string
	}
	if err := json.Unmarshal(line, &r); err != nil {
		return fmt.Errorf("cannot decode the node's response: %w", err)
	}
	switch len(im.total.Refused) {
	case maxImportErrors:
		return nil
	case maxImportErrors - 1:
		fmt.Fprintln(im.app.stderr, "more lines were rejected; use --refused FILE to see all of them")
	default:
		id := cmp.Or(r.DeviceID, r.RegistrationID, r.EnrollmentGroupID)
		fmt.Fprintf(im.app.stderr, "line %d: %s: %s (%d %s)\n", r.Line, config.QuoteValue(id), printable.Text(r.Message), r.Number, r.Code)
	}
	im.total.Refused = append(im.total.Refused, line)
	return nil
}
