package fleetcmd

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/updates/updateapi"
	"github.com/gemello/gemello/hub/config"
)

func NewUpdateCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("update", "Manage the firmware images that campaigns offer to devices",
		newUpdateAddCmd(a), newUpdateListCmd(a), newUpdateShowCmd(a), newUpdateDeleteCmd(a))
}

func updateImagePath(name, version string) string {
	return "/updates/" + url.PathEscape(name) + "/" + url.PathEscape(version)
}

// updateImageArgs accepts NAME VERSION, and also NAME:VERSION as a campaign names its image.
func updateImageArgs(args []string) (name, version string, err error) {
	if len(args) == 2 {
		name, version = args[0], args[1]
	} else {
		name, version, _ = strings.Cut(args[0], ":")
	}
	if name == "" || version == "" {
		return "", "", config.Usagef("an update is identified by NAME VERSION or NAME:VERSION; to see the hub's images, run 'gemello update list'")
	}
	return name, version, nil
}

func newUpdateAddCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add NAME VERSION FILE", Short: "Upload a firmware image",
		Long: "Upload a firmware image. If the hub has updates.signers, the image needs a signature by one of those keys. " +
			"The content of a version cannot be changed. Adding the same file again succeeds, and replaces a missing or damaged file on the hub.",
		Args:    cobra.ExactArgs(3),
		Example: "gemello update add firmware 2.0 firmware.swu --signature firmware.sig",
	}
	f := cli.AddAdminFlags(a, cmd)
	signatureFile := cmd.Flags().String("signature", "", "`FILE` with the image's signature, as written by 'openssl dgst -sha256 -sign'")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, version, err := updateImageArgs(args[:2])
		if err != nil {
			return err
		}
		q := url.Values{"fileName": {filepath.Base(args[2])}}
		if cmd.Flags().Changed("signature") {
			signature, err := readImageSignature(*signatureFile)
			if err != nil {
				return err
			}
			q.Set("signature", base64.StdEncoding.EncodeToString(signature))
		}
		file, size, err := openImageFile(args[2])
		if err != nil {
			return err
		}
		defer file.Close()
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			resp, err := c.Patient().Upload(ctx, updateImagePath(name, version), q, a.Progress.Reader(file), size)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			var image updateapi.Image
			if err := json.NewDecoder(io.LimitReader(resp.Body, client.MaxResponseBytes)).Decode(&image); err != nil {
				return fmt.Errorf("cannot read the response to the upload: %w; check the result with 'gemello update list'", err)
			}
			if f.JSON {
				return f.PrintJSON(image)
			}
			result := "added " + name + ":" + version
			if resp.StatusCode != http.StatusCreated {
				result = name + ":" + version + " already exists with the same content"
			}
			_, err = fmt.Fprintf(a.Stdout, "%s (%d bytes, SHA-256 %s); signature: %s\n", result, image.Size, image.SHA256, signatureState(&image))
			return err
		})
	}
	return cmd
}

func readImageSignature(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, config.Usagef("cannot read the signature file: %v", err)
	}
	defer file.Close()
	signature, err := io.ReadAll(io.LimitReader(file, updateapi.MaxSignature+1))
	if err != nil {
		return nil, config.Usagef("cannot read the signature file: %v", err)
	}
	if len(signature) == 0 || len(signature) > updateapi.MaxSignature {
		return nil, fmt.Errorf("%s is not a signature file, which must have 1 to %d bytes; create the signature with 'openssl dgst -sha256 -sign KEY -out FILE.sig FILE'", name, updateapi.MaxSignature)
	}
	return signature, nil
}

// openImageFile returns a file and its size, which is -1 for a pipe.
func openImageFile(name string) (*os.File, int64, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, 0, config.Usagef("cannot read the image file: %v", err)
	}
	info, err := file.Stat()
	switch {
	case err != nil:
		err = config.Usagef("cannot read the image file: %v", err)
	case info.IsDir():
		err = config.Usagef("cannot read the image: %s is a directory; name the image's file", name)
	case info.Mode().IsRegular():
		return file, info.Size(), nil
	default:
		return file, -1, nil
	}
	file.Close()
	return nil, 0, err
}

func signatureState(i *updateapi.Image) string {
	switch {
	case i.Checked:
		return "checked by the hub"
	case len(i.Signature) > 0:
		return "not checked by the hub"
	}
	return "none, not checked by the hub"
}

func newUpdateListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the firmware images", Args: cobra.NoArgs,
		Example:     "gemello update list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var list updateapi.List
		call := cli.Call{Method: http.MethodGet, Path: "/updates", Into: &list, JSON: &list.Updates}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "NAME\tVERSION\tSIZE\tADDED\tSIGNATURE")
			for _, i := range list.Updates {
				w.Printf("%s\t%s\t%d\t%s\t%s\n", i.Name, i.Version, i.Size, i.Added.UTC().Format(time.RFC3339), signatureState(&i))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newUpdateShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME VERSION", Short: "Show the hashes and the signer of an image, and check its file", Args: cobra.RangeArgs(1, 2),
		Example:     "gemello update show firmware 2.0",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		name, version, err := updateImageArgs(args)
		if err != nil {
			return err
		}

		var i updateapi.Image
		call := cli.Call{Method: http.MethodGet, Path: updateImagePath(name, version), Into: &i, Subject: "the node's response"}
		return f.CallAndPrint(call, func() error {
			return cli.PrintPairs(a.Stdout, [][2]string{
				{"name", i.Name}, {"version", i.Version}, {"file", i.FileName}, {"size", strconv.FormatInt(i.Size, 10) + " bytes"},
				{"sha256", i.SHA256}, {"sha1", i.SHA1}, {"md5", i.MD5}, {"signature", signatureState(&i)}, {"signer", i.Signer},
				{"added", i.Added.UTC().Format(time.RFC3339)}, {"problem", i.Problem},
			})
		})
	}
	return cmd
}

func newUpdateDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME VERSION", Short: "Delete an image that no campaign uses", Args: cobra.RangeArgs(1, 2),
		Example: "gemello update delete firmware 1.0",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		name, version, err := updateImageArgs(args)
		if err != nil {
			return err
		}
		return f.DeleteNamed(updateImagePath(name, version), name+":"+version)
	}
	return cmd
}
