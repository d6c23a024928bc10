package devicecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
)

func NewFileCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("file", "List, download and delete files uploaded by devices", newFileListCmd(a), newFileGetCmd(a), newFileDeleteCmd(a), newFileURLCmd(a), newFileRotateKeyCmd(a))
}

type listedFile struct {
	Name       string    `json:"name"`
	Size       int64     `json:"size"`
	Modified   time.Time `json:"modified"`
	LeaseState string    `json:"leaseState,omitempty"`
}

func newFileListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list [PREFIX]", Short: "List uploaded files (each name starts with the device ID)",
		Args:        cobra.MaximumNArgs(1),
		Example:     "gemello file list sensor-1/",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	limit := cmd.Flags().Int("limit", 0, "maximum number of files to list (default: no limit)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		q := url.Values{}
		if len(args) > 0 {
			q.Set("prefix", args[0])
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			files, err := listFiles(ctx, c, q, *limit)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(files)
			}
			return printFiles(a.Stdout, files)
		})
	}
	return cmd
}

// printFiles prints a table of files, with a column for leases only if a file has one.
func printFiles(out io.Writer, files []listedFile) error {
	leases := slices.ContainsFunc(files, func(f listedFile) bool { return f.LeaseState != "" })
	w := cli.NewTable(out)
	fmt.Fprint(w, "NAME\tSIZE\tMODIFIED")
	if leases {
		fmt.Fprint(w, "\tLEASE")
	}
	fmt.Fprintln(w)
	for _, f := range files {
		w.Printf("%s\t%d\t%s", f.Name, f.Size, f.Modified.UTC().Format(time.RFC3339))
		if leases {
			w.Printf("\t%s", cmp.Or(f.LeaseState, "-"))
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}

// listFiles reads page by page.
func listFiles(ctx context.Context, c *cli.AdminClient, q url.Values, limit int) ([]listedFile, error) {
	files := []listedFile{}
	for {
		if limit > 0 {
			q.Set("limit", strconv.Itoa(min(limit-len(files), 1000)))
		}
		var page struct {
			Files []listedFile
			Next  string
		}
		if err := c.Call(ctx, "GET", "/files", q, nil, nil, &page); err != nil {
			return nil, err
		}
		files = append(files, page.Files...)
		if page.Next == "" || limit > 0 && len(files) >= limit {
			return files, nil
		}
		q.Set("after", page.Next)
	}
}

func filePath(name string) string { return "/files/" + url.PathEscape(name) }

func newFileGetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "get NAME [FILE|-]", Short: "Download an uploaded file",
		Args:        cobra.RangeArgs(1, 2),
		Example:     "gemello file get sensor-1/camera/1.jpg",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		to := path.Base(args[0])
		if len(args) > 1 {
			to = args[1]
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if to == "-" {
				_, err := fetchFile(ctx, c, args[0], a.Stdout)
				return err
			}
			var n int64
			err := datadir.WriteNewFile("file get", to, func(w io.Writer) (err error) {
				n, err = fetchFile(ctx, c, args[0], a.Progress.Writer(w))
				return err
			})
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(map[string]any{"file": to, "size": n})
			}
			_, err = fmt.Fprintf(a.Stdout, "%s: %d bytes\n", to, n)
			return err
		})
	}
	return cmd
}

func fetchFile(ctx context.Context, c *cli.AdminClient, name string, w io.Writer) (int64, error) {
	resp, err := c.Patient().Request(ctx, "GET", filePath(name), nil, nil, nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	n, err := io.Copy(w, resp.Body)
	if err != nil {
		return n, fmt.Errorf("the download was interrupted after %d bytes: %w", n, err)
	}
	return n, nil
}

func newFileDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete an uploaded file", Args: cobra.ExactArgs(1),
		Example: "gemello file delete sensor-1/camera/1.jpg",
	}
	f := cli.AddAdminFlags(a, cmd)
	force := cmd.Flags().Bool("force", false, "delete the file even if a storage client holds a lease on it")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		target := filePath(args[0])
		if *force {
			target += "?force=true"
		}
		return f.DeleteNamed(target, args[0])
	}
	return cmd
}

func newFileURLCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "url NAME", Short: "Print a temporary download URL that needs no sign-in",
		Args:        cobra.ExactArgs(1),
		Example:     "gemello file url sensor-1/camera/1.jpg --for 24h",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	valid := cmd.Flags().Duration("for", time.Hour, "how long the URL is valid, at most 168h")
	write := cmd.Flags().Bool("write", false, "also allow the URL to overwrite the file")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if *valid < time.Second || *valid > 7*24*time.Hour {
			return config.Usagef("invalid value %s for --for; use a duration from 1s to 168h", *valid)
		}
		q := url.Values{"seconds": {strconv.Itoa(int(valid.Seconds()))}, "write": {strconv.FormatBool(*write)}}

		var out struct {
			URL     string    `json:"url"`
			Expires time.Time `json:"expires"`
		}
		call := cli.Call{Method: http.MethodGet, Path: filePath(args[0]) + "/url", Query: q, Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintln(a.Stdout, out.URL)
			return err
		})
	}
	return cmd
}

func newFileRotateKeyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-key", Short: "Replace the key that protects uploaded files",
		Long: "Replace the key of the storage account that holds uploaded files, on all nodes. Connection strings and URLs " +
			"created with the old key stop working, including those of uploads in progress. The files are not affected.",
		Args:    cobra.NoArgs,
		Example: "gemello file rotate-key",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		call := cli.Call{Method: http.MethodPost, Path: "/files-key/regenerate", JSON: map[string]bool{"rotated": true}}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintln(a.Stdout, "replaced the storage account key; to get the new connection string, run:", f.OnSameNode(shellword.Gemello("connection-string", "--files")))
			return err
		})
	}
	return cmd
}
