package devicecmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newDeviceExportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:         "export [FILE]",
		Short:       "Export all devices and modules with their keys and twins",
		Args:        cobra.MaximumNArgs(1),
		Example:     "gemello device export devices.txt\ngemello device export --no-keys | head",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Export all devices and modules with their keys and twins to FILE or standard output. The output has one JSON " +
		"object per line, in the same format as an Azure IoT Hub export job. A sensor's line also has its assignment to a gateway."
	f := cli.AddAdminFlags(a, cmd)
	noKeys := cmd.Flags().Bool("no-keys", false, "do not export symmetric keys")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.Export(args, "devices and modules", func(ctx context.Context, c *cli.AdminClient, out io.Writer) (int, error) {
			return exportDevices(ctx, c, !*noKeys, out)
		})
	}
	return cmd
}

// exportDevices copies the node's export and counts its lines.
func exportDevices(ctx context.Context, c *cli.AdminClient, keys bool, out io.Writer) (int, error) {
	q := url.Values{}
	if !keys {
		q.Set("keys", "false")
	}
	return exportLines(ctx, c, "/export", q, out)
}

// exportLines copies an answer line by line and counts them. The node tells an error
// that comes late in a last line.
func exportLines(ctx context.Context, c *cli.AdminClient, path string, q url.Values, out io.Writer) (int, error) {
	resp, err := c.Request(ctx, "GET", path, q, nil, nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	in := bufio.NewReaderSize(resp.Body, 256<<10)
	n := 0
	for {
		line, err := in.ReadBytes('\n')
		if bytes.HasPrefix(line, []byte(`{"error":`)) {
			return n, client.ParseError(resp.StatusCode, line)
		}
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return n, nil
		}
		if err != nil {
			return n, fmt.Errorf("the node's response to the request %s was interrupted after %d lines: %w", path[1:], n, err)
		}
		if _, err := out.Write(line); err != nil {
			return n, fmt.Errorf("cannot write the output: %w", err)
		}
		n++
	}
}
