package cli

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

// ImportResult is the outcome of a part of an import, and the sum of all parts.
type ImportResult struct {
	Imported  int               `json:"imported"`
	Unchanged int               `json:"unchanged"`
	Failed    int               `json:"failed"`
	Refused   []json.RawMessage `json:"refused,omitempty"`
	Next      int               `json:"next"` // the line to go on with
}

// FileImport is what the import commands share: their flags, and how they report progress,
// rejected lines and the result.
type FileImport struct {
	*AdminFlags
	noun    string // what a line holds, such as "device"
	Update  bool
	From    int
	report  string   // --refused
	refused *os.File // nil: none
	Total   ImportResult
}

// AddImportFlags declares the flags of a command that imports lines from a file.
func AddImportFlags(a *App, cmd *cobra.Command, noun string) *FileImport {
	im := &FileImport{AdminFlags: AddAdminFlags(a, cmd), noun: noun}
	cmd.Flags().BoolVar(&im.Update, "update", false, "overwrite existing "+noun+"s instead of reporting them as errors")
	cmd.Flags().IntVar(&im.From, "from-line", 1, "start at this line number")
	cmd.Flags().StringVar(&im.report, "refused", "", "write all rejected lines and their errors to this new file, one JSON object per line")
	return im
}

// Run opens the input that args name, and prints the result of send. send passes the outcome of each
// part of the input to add.
func (im *FileImport) Run(args []string, send func(context.Context, *AdminClient, io.Reader) error) error {
	command := CommandName(im.Cmd)
	if im.From < 1 {
		return config.Usagef("invalid value \"%d\" for --from-line; use 1 or more", im.From)
	}
	in := im.App.Stdin
	if len(args) == 1 && args[0] != "-" {
		file, err := os.Open(args[0])
		if err != nil {
			return config.Usagef("%s: cannot read the input: %v; specify a readable file, or - for standard input", command, err)
		}
		defer file.Close()
		in = file
	}
	return im.WithClient(im.Cmd, func(ctx context.Context, c *AdminClient) error {
		c = c.Patient()
		defer c.Close()
		if im.report != "" {
			file, err := os.OpenFile(im.report, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return config.Usagef("%s: cannot create the file for --refused: %v; specify a file that does not exist yet", command, err)
			}
			im.refused = file
		}
		im.Total.Next = im.From
		err := send(ctx, c, in)
		var usage *config.UsageError
		if err != nil && !errors.As(err, &usage) {
			if im.Total.Next > 1 {
				err = fmt.Errorf("%s: %w; all lines before line %d were processed, so resume with --from-line %d", command, err, im.Total.Next, im.Total.Next)
			} else {
				err = fmt.Errorf("%s: %w; fix the cause, then run the whole import again", command, err)
			}
		} else if err == nil && im.Total.Next == im.From {
			fmt.Fprintln(im.App.Stderr, "the input has no lines to import; check that the export succeeded")
		}
		err = errors.Join(err, im.closeRefused())
		if err := cmp.Or(err, im.printTotal()); err != nil || im.Total.Failed == 0 {
			return err
		}
		return fmt.Errorf("%s: %d %ss failed to import", command, im.Total.Failed, im.noun)
	})
}

func (im *FileImport) printTotal() error {
	if im.JSON {
		return im.PrintJSON(&im.Total)
	}
	_, err := fmt.Fprintf(im.App.Stdout, "imported %d %ss, %d unchanged, %d failed\n", im.Total.Imported, im.noun, im.Total.Unchanged, im.Total.Failed)
	return err
}

// closeRefused leaves no file when nothing was refused: the same line works again.
func (im *FileImport) closeRefused() error {
	if im.refused == nil {
		return nil
	}
	err := im.refused.Close()
	if im.Total.Failed == 0 {
		return errors.Join(err, os.Remove(im.refused.Name()))
	}
	return err
}

// Add reports the rejected lines of a part, and counts all of its lines.
func (im *FileImport) Add(r *ImportResult) error {
	for _, line := range r.Refused {
		if err := im.complain(line); err != nil {
			return err
		}
	}
	im.App.Progress.Add(r.Imported+r.Unchanged+r.Failed, "lines")
	im.Total.Imported += r.Imported
	im.Total.Unchanged += r.Unchanged
	im.Total.Failed += r.Failed
	im.Total.Next = r.Next
	return nil
}

// Refuse reports and counts one rejected line.
func (im *FileImport) Refuse(refused any) error {
	im.Total.Failed++
	line, err := json.Marshal(refused)
	if err != nil {
		return err
	}
	return im.complain(line)
}

func (im *FileImport) complain(line json.RawMessage) error {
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
	switch len(im.Total.Refused) {
	case maxImportErrors:
		return nil
	case maxImportErrors - 1:
		fmt.Fprintln(im.App.Stderr, "more lines were rejected; use --refused FILE to see all of them")
	default:
		id := cmp.Or(r.DeviceID, r.RegistrationID, r.EnrollmentGroupID)
		fmt.Fprintf(im.App.Stderr, "line %d: %s: %s (%d %s)\n", r.Line, config.QuoteValue(id), printable.Text(r.Message), r.Number, r.Code)
	}
	im.Total.Refused = append(im.Total.Refused, line)
	return nil
}
