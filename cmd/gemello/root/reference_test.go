package root_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/cmd/gemello/root"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/dev/refdocs"
)

func TestReferencePageOfCommands(t *testing.T) {
	root := cmdtest.Root(t)
	page := commandsPage{shared: sharedFlags(t, root)}
	groups := append(slices.Clone(root.Groups()), &cobra.Group{Title: "Other commands"})
	for _, g := range groups {
		page.index(g, commandsIn(root, g))
	}
	page.WriteString("## Common flags\n\nA command accepts each of these sets of flags that its usage line links to.\n\n")
	for _, set := range page.shared {
		fmt.Fprintf(&page, "### %s flags\n\n", set.name)
		page.flagTable(set.rows)
	}
	for _, g := range groups {
		for _, cmd := range commandsIn(root, g) {
			page.command(cmd, "##")
		}
	}
	refdocs.Check(t, "../../../docs/reference/commands.md", *cmdtest.Update, "", []refdocs.Entry{{Name: root.Name(), Text: strings.TrimSpace(page.String()) + "\n"}})
}

// commandsPage builds the generated part of docs/reference/commands.md from the texts of --help.
type commandsPage struct {
	strings.Builder
	shared []sharedFlagSet
}

// sharedFlagSet is a set of flags that many commands accept, and that the page describes once.
type sharedFlagSet struct {
	name string
	rows [][2]string // as FlagRows returns them
}

func commandsIn(root *cobra.Command, g *cobra.Group) (list []*cobra.Command) {
	for _, cmd := range root.Commands() {
		if cmd.GroupID == g.ID && cmd.IsAvailableCommand() {
			list = append(list, cmd)
		}
	}
	return list
}

// sharedFlags returns the sets of common flags. Each set takes its help from one typical command.
func sharedFlags(t *testing.T, root *cobra.Command) (shared []sharedFlagSet) {
	for _, set := range []struct{ name, command, flags string }{
		{"Client", "twin get", "--admin --ca --data --json --token-file"},
		{"Position", "twin get", "--after --position"},
		{"Benchmark", "bench mqtt", "--dir --host --profile --serve-arg"},
	} {
		cmd, _, err := root.Find(strings.Fields(set.command))
		if err != nil {
			t.Fatal(err)
		}
		names := strings.Fields(set.flags)
		rows := slices.DeleteFunc(ownFlags(cmd), func(row [2]string) bool { return !slices.Contains(names, strings.Fields(row[0])[0]) })
		if len(rows) != len(names) {
			t.Fatalf("gemello %s lacks one of the flags %s", set.command, set.flags)
		}
		shared = append(shared, sharedFlagSet{set.name, rows})
	}
	return shared
}

// ownFlags returns the help of a command's flags, without --help. For serve it also leaves out
// the configuration keys, which have their own page.
func ownFlags(cmd *cobra.Command) [][2]string {
	skip := map[string]bool{"help": true}
	if cmd.CommandPath() == "gemello serve" {
		for _, k := range config.Keys(config.Default()) {
			skip[k.Path] = k.Path != "data"
		}
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !skip[f.Name] {
			flags.AddFlag(f)
		}
	})
	return root.FlagRows(flags)
}

func (p *commandsPage) index(g *cobra.Group, list []*cobra.Command) {
	if len(list) == 0 {
		return
	}
	p.WriteString(refdocs.Header(strings.TrimSuffix(g.Title, ":"), "Description"))
	for _, cmd := range list {
		p.WriteString(refdocs.Row(fmt.Sprintf("[`%s`](#gemello-%[1]s)", cmd.Name()), refdocs.Sentence(cmd.Short)))
	}
	p.WriteString("\n")
}

func (p *commandsPage) command(cmd *cobra.Command, heading string) {
	fmt.Fprintf(p, "%s %s\n\n", heading, cmd.CommandPath())
	for paragraph := range strings.SplitSeq(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short)), "\n\n") {
		if strings.HasPrefix(paragraph, " ") || strings.Contains(paragraph, "\n ") || strings.Contains(paragraph, "\t") { // laid out by hand
			fmt.Fprintf(p, "```\n%s\n```\n\n", paragraph)
		} else {
			fmt.Fprintf(p, "%s\n\n", root.Wrap(refdocs.Sentence(paragraph), "", ""))
		}
	}
	p.usage(cmd)
	if cmd.HasExample() {
		fmt.Fprintf(p, "```\n%s\n```\n\n", strings.ReplaceAll(strings.TrimPrefix(cmd.Example, "  "), "\n  ", "\n"))
	}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			p.command(sub, "###")
		}
	}
}

// usage writes the usage line and the flags. A link replaces a set of common flags only if the
// command has all of them, with the same help.
func (p *commandsPage) usage(cmd *cobra.Command) {
	own, links := ownFlags(cmd), ""
	for _, set := range p.shared {
		rest := slices.DeleteFunc(slices.Clone(own), func(row [2]string) bool { return slices.Contains(set.rows, row) })
		if len(own)-len(rest) == len(set.rows) {
			own = rest
			links += fmt.Sprintf(", [%s flags](#%[1]s-flags)", strings.ToLower(set.name))
		}
	}
	if links != "" || cmd.Runnable() && cmd.Annotations[cli.GroupAnnotation] == "" {
		fmt.Fprintf(p, "Usage: `%s`%s\n\n", cmd.UseLine(), links)
	}
	p.flagTable(own)
	if cmd.CommandPath() == "gemello serve" {
		p.WriteString("Every [configuration key](configuration.md) is also a flag of this command.\n\n")
	}
}

func (p *commandsPage) flagTable(rows [][2]string) {
	if len(rows) == 0 {
		return
	}
	p.WriteString(refdocs.Header("Flag", "Description"))
	for _, row := range rows {
		p.WriteString(refdocs.Row(refdocs.Code(strings.TrimSpace(row[0])), refdocs.Sentence(row[1])))
	}
	p.WriteString("\n")
}
