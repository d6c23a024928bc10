package devicecmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/sheets/sheet"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
)

func newDeviceImportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import [FILE]",
		Short: "Import devices from a CSV file, or from a gemello or Azure IoT Hub export",
		Long: "Import devices from FILE or standard input. Each line is imported independently. Rejected lines are reported " +
			"with their line number and error, and the exit code is then 1. A device that already exists with identical data " +
			"is not an error, so you can repeat an interrupted import, or resume it with --from-line.\n\n" +
			"A CSV file needs the column deviceId, and can have primaryKey, secondaryKey, status and desired.NAME. " +
			"Other columns become tags: \"Serial Number\" becomes serialNumber, and tags.NAME keeps its spelling. Codes such " +
			"as 007 and quoted columns stay text. Missing keys are generated. With --update, an existing device gets the values of its row's " +
			"nonempty cells, and keeps everything else.\n\n" +
			"An export has one JSON object per line, as written by \"gemello device export\" or by an Azure IoT Hub export job. " +
			"With --update, the export replaces the keys, status, tags, desired properties and sensor assignments of existing devices.",
		Args: cobra.MaximumNArgs(1),
		Example: "gemello device import devices.csv --keys keys.csv\n" +
			"gemello device import devices.txt --refused refused.txt\n" +
			"gemello device import devices.txt --update",
	}
	im := cli.AddImportFlags(a, cmd, "device")
	keys := cmd.Flags().String("keys", "", "write the IDs and primary keys of a CSV file's devices to this new CSV file")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return im.Run(args, func(ctx context.Context, c *cli.AdminClient, input io.Reader) error {
			in := bufio.NewReaderSize(input, sheet.HeadBytes)
			head, _ := in.Peek(sheet.HeadBytes) // the next read repeats an error
			switch export, err := sheet.IsExport(head); {
			case err != nil:
				return err
			case export && *keys != "":
				return config.Usagef("device import: --keys needs a CSV file as input; to get all keys, use gemello device export")
			case export:
				return sendDevices(ctx, im, c, in)
			case *keys == "":
				return importSheet(ctx, im, c, in, io.Discard)
			}
			return datadir.WriteNewFile("device import", *keys, func(w io.Writer) error { return importSheet(ctx, im, c, in, w) })
		})
	}
	return cmd
}

// sendDevices sends lines to the node, chunk by chunk: a later chunk may hold the same device again.
func sendDevices(ctx context.Context, im *cli.FileImport, c *cli.AdminClient, in io.Reader) error {
	chunks := api.NewImportChunks(in, im.From)
	for chunks.Next() {
		chunk := chunks.Chunk()
		if chunk.First == im.From && bytes.HasPrefix(bytes.TrimSpace(chunk.Text), []byte("[")) {
			return config.Usagef("device import: the input is a JSON array, but must have one JSON object per line; convert it with: jq -c '.[]' FILE")
		}
		for _, f := range chunk.Faults {
			if err := im.Refuse(f.Refused()); err != nil {
				return err
			}
		}
		if err := sendChunk(ctx, im, c, chunk.Text); err != nil {
			return err
		}
	}
	return chunks.Err()
}

func sendChunk(ctx context.Context, im *cli.FileImport, c *cli.AdminClient, chunk []byte) error {
	q := url.Values{"line": {strconv.Itoa(im.Total.Next)}}
	if im.Update {
		q.Set("mode", "createOrUpdate")
	}
	resp, err := c.Request(ctx, "POST", "/import", q, nil, chunk)
	if err != nil {
		var stopped *client.Error
		var r cli.ImportResult
		if errors.As(err, &stopped) && json.Unmarshal(stopped.Body, &r) == nil && r.Next > 0 {
			return errors.Join(err, im.Add(&r))
		}
		return err
	}
	defer resp.Body.Close()
	var r cli.ImportResult
	if err := json.NewDecoder(resp.Body).Decode(&r); err != nil {
		return fmt.Errorf("cannot decode the node's response: %w", err)
	}
	return im.Add(&r)
}
