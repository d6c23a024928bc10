package fleetcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/createoptions"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/features/gateways/deployfile"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/textfile"
)

func newEdgeDeployCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "deploy ID -f FILE", Short: "Set the modules and routes of an edge gateway", Args: cobra.ExactArgs(1),
		Example: "gemello edge deploy gw1 -f deployment.json\n" +
			"gemello edge deploy gw1 -f deployment.json --wait 5m",
	}
	cmd.Long = "Set the modules and routes of an edge gateway from an Azure IoT Edge deployment manifest. Run this " +
		"command on the hub. The hub checks the manifest and stores it, and the gateway applies it as soon as it is connected.\n\n" +
		"The manifest replaces the previous deployment, unless it is a layered manifest, which is merged into the previous " +
		"deployment. The command uploads the files that pipeline modules name. Their paths start in the manifest's directory."
	f := cli.AddAdminFlags(a, cmd)
	file := cmd.Flags().StringP("file", "f", "", "JSON file with the deployment manifest, or - for standard input")
	wait := cmd.Flags().Duration("wait", 0, "wait this long for the gateway to apply the deployment, and fail if it does not (default: do not wait)")
	dryRun := cmd.Flags().Bool("dry-run", false, "check the manifest and list the entries that the gateway's edge.allow lacks, without deploying")
	cmd.ValidArgsFunction = a.Complete(cli.ListedDevices)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *file == "" {
			return config.Usagef("edge deploy: specify the deployment manifest with -f FILE")
		}
		content, files, err := readManifest(a, *file)
		if err != nil {
			return config.Usagef("edge deploy: %v", err)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var d edgeadmin.Deployed
			var err error
			if *dryRun {
				err = c.Call(ctx, "POST", cli.DevicePath(args[0])+"/check-deployment", nil, nil, content, &d)
			} else if err = uploadEdgeFiles(ctx, c, files); err == nil {
				err = c.Call(ctx, "PUT", cli.DevicePath(args[0])+"/deployment", nil, nil, content, &d)
			}
			if client.StatusOf(err) == http.StatusNotImplemented {
				return config.Usagef("edge deploy: this node is an edge gateway; run the command on the gateway's hub")
			} else if err != nil {
				return err
			}
			printDeployWarnings(a, d.Warnings)
			if *dryRun {
				return printCheckedDeployment(f, &d, files)
			}
			if d.Refusal != "" && *wait <= 0 {
				fmt.Fprintf(a.Stderr, "warning: the gateway is expected to refuse the deployment: %s\n", config.OneLine(d.Refusal))
				printMissingAllow(a, d.MissingAllow)
			}
			if err := printDeployed(f, "deployed", &d, len(files)); err != nil || *wait <= 0 {
				return err
			}
			warnings, err := awaitDeployment(ctx, c, &d, *wait)
			printDeployWarnings(a, warnings)
			if err != nil {
				printMissingAllow(a, createoptions.MissingIn(err.Error()))
				return err
			} else if f.JSON {
				return nil
			}
			_, err = fmt.Fprintln(a.Stdout, "the gateway has applied the deployment")
			return err
		})
	}
	return cmd
}

// readManifest returns a manifest as the hub takes it, and the files to upload first.
func readManifest(a *cli.App, file string) (json.RawMessage, []deployfile.File, error) {
	name, text, err := a.ReadText(file, nil)
	if err != nil {
		return nil, nil, err
	}
	text = textfile.RelaxJSON(text) // Visual Studio Code allows comments in a manifest
	if err := textfile.CheckJSON(text); err != nil {
		return nil, nil, fmt.Errorf("%s is not valid JSON: %w; -f takes an IoT Edge deployment manifest, such as deployment.json", name, err)
	}
	var files []deployfile.File
	content, err := deployfile.Content(text)
	if err == nil {
		content, files, err = deployfile.Prepare(content, filepath.Dir(file))
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	return content, files, nil
}

// prepareDeployment prepares the content of an automatic deployment in doc, as edge deploy prepares a
// manifest. It returns the files to upload first.
func (c *configurationFlags) prepareDeployment(cmd *cobra.Command, doc map[string]any) ([]deployfile.File, error) {
	text, err := json.Marshal(doc["content"])
	if err != nil || text[0] != '{' { // the hub judges any other content
		return nil, err
	}
	from := c.file
	if file, ok := strings.CutPrefix(c.content, "@"); ok {
		from = file
	}
	content, files, err := deployfile.Prepare(text, filepath.Dir(from))
	if err != nil {
		return nil, config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	doc["content"] = content
	return files, nil
}

func uploadEdgeFiles(ctx context.Context, c *cli.AdminClient, files []deployfile.File) error {
	for _, file := range files {
		response, err := c.Patient().Request(ctx, "PUT", "/edge/files/"+file.SHA256, nil, nil, file.Content)
		if err != nil {
			return fmt.Errorf("cannot upload %s: %w", file.Name, err)
		}
		response.Body.Close()
	}
	return nil
}

func printDeployWarnings(a *cli.App, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(a.Stderr, "warning: %s\n", config.OneLine(warning))
	}
}

// printMissingAllow prints entries of edge.allow as lines of a configuration file.
func printMissingAllow(a *cli.App, entries []string) {
	if len(entries) > 0 {
		fmt.Fprint(a.Stderr, "# Add to the gateway's configuration, keeping any existing entries:\nedge:\n  allow:\n")
	}
	for _, entry := range entries {
		fmt.Fprintf(a.Stderr, "    - %q\n", entry)
	}
}

// printCheckedDeployment prints the result of a dry run, and returns an error if the deployment would fail.
func printCheckedDeployment(f *cli.AdminFlags, d *edgeadmin.Deployed, files []deployfile.File) error {
	for _, hash := range d.MissingFiles {
		if !slices.ContainsFunc(files, func(file deployfile.File) bool { return file.SHA256 == hash }) {
			return fmt.Errorf("the hub has no file with the SHA-256 %s; remove the field sha256 from the manifest, so that the local file is uploaded", hash)
		}
	}
	if d.Refusal == "" {
		return printDeployed(f, "would deploy", d, len(files))
	}
	printMissingAllow(f.App, d.MissingAllow)
	if f.JSON {
		if err := f.PrintJSON(d); err != nil {
			return err
		}
	}
	return fmt.Errorf("the gateway would refuse the deployment: %s", config.OneLine(d.Refusal))
}

func printDeployed(f *cli.AdminFlags, verb string, d *edgeadmin.Deployed, files int) error {
	if f.JSON {
		return f.PrintJSON(d)
	}
	what := plural.Count(d.Modules, "module") + " and " + plural.Count(d.Routes, "route")
	if files > 0 {
		what += ", with " + plural.Count(files, "file") + ","
	}
	_, err := fmt.Fprintf(f.App.Stdout, "%s %s to %s\n", verb, what, d.DeviceID)
	return err
}

// awaitDeployment waits until both system modules report that they have applied a deployment, and
// returns the warnings of the modules.
func awaitDeployment(ctx context.Context, c *cli.AdminClient, d *edgeadmin.Deployed, wait time.Duration) ([]string, error) {
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		applied, warnings, err := hasApplied(ctx, c, d.DeviceID, manifest.AgentID, d.AgentVersion)
		if applied {
			applied, _, err = hasApplied(ctx, c, d.DeviceID, manifest.HubID, d.HubVersion)
		}
		if applied || err != nil {
			return warnings, err
		}
		if !pause.For(limited, 250*time.Millisecond) {
			return nil, errors.New("the gateway has not reported on the deployment yet, and will apply it when it can; run gemello edge status on the gateway")
		}
	}
}

// hasApplied reports whether a system module has applied a version of its desired properties, or a
// later version. The error says why the gateway has rejected that version.
func hasApplied(ctx context.Context, c *cli.AdminClient, id, module string, version int64) (applied bool, warnings []string, _ error) {
	if version <= 1 { // no deployment has ever set this module
		return true, nil, nil
	}
	var twin struct {
		Properties struct {
			Reported struct {
				LastDesiredVersion int64
				LastDesiredStatus  edgeadmin.Deployment
				Modules            map[string]struct{ StatusDescription string }
			}
		}
	}
	if err := c.Call(ctx, "GET", "/twins/"+url.PathEscape(id)+cli.ModulePath(module), nil, nil, nil, &twin); err != nil {
		return false, nil, err
	}
	switch r := twin.Properties.Reported; {
	case r.LastDesiredVersion < version:
		return false, nil, nil
	case r.LastDesiredStatus.Code == manifest.CodeApplied || r.LastDesiredStatus.Code == manifest.CodeEmpty:
		for name, m := range r.Modules {
			if text, ok := strings.CutPrefix(m.StatusDescription, manifest.WarningPrefix); ok {
				warnings = append(warnings, fmt.Sprintf("module %q: %s", name, text))
			}
		}
		slices.Sort(warnings)
		return true, warnings, nil
	default:
		return false, nil, fmt.Errorf("the gateway could not apply the deployment (status %d): %s", r.LastDesiredStatus.Code, config.OneLine(r.LastDesiredStatus.Description))
	}
}
