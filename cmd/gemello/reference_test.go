package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/refdocs"
)

func TestReferencePageOfCommands(t *testing.T) {
	root := testRoot(t)
	page := commandsPage{shared: sharedFlags(root)}
	groups := append(slices.Clone(root.Groups()), &cobra.Group{Title: "Other commands"})
	for _, g := range groups {
		page.index(g, commandsIn(root, g))
	}
	page.WriteString("## Common flags\n\nMany commands accept these flags. The section of each command lists the common flags that the command accepts.\n\n")
	page.flagTable(page.shared)
	for _, g := range groups {
		for _, cmd := range commandsIn(root, g) {
			page.command(cmd, "##")
		}
	}
	refdocs.Check(t, "../../docs/reference/commands.md", *update, "", []refdocs.Entry{{Name: root.Name(), Text: strings.TrimSpace(page.String()) + "\n"}})
}

// commandsPage builds the generated part of docs/reference/commands.md from the texts of --help.
type commandsPage struct {
	strings.Builder
	shared [][2]string // flags that are described once, as flagRows returns them
}

func commandsIn(root *cobra.Command, g *cobra.Group) (list []*cobra.Command) {
	for _, cmd := range root.Commands() {
		if cmd.GroupID == g.ID && cmd.IsAvailableCommand() {
			list = append(list, cmd)
		}
	}
	return list
}

// sharedFlags returns the flags that have the same help in so many commands that repeating it
// would hide the flags that differ.
func sharedFlags(root *cobra.Command) (shared [][2]string) {
	const often = 12
	count := map[[2]string]int{}
	eachCommand(root, func(cmd *cobra.Command) {
		for _, row := range ownFlags(cmd) {
			if count[row]++; count[row] == often {
				shared = append(shared, row)
			}
		}
	})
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
	return flagRows(flags)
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
			fmt.Fprintf(p, "%s\n\n", wrap(refdocs.Sentence(paragraph), "", ""))
		}
	}
	if cmd.Runnable() && cmd.Annotations[groupAnnotation] == "" {
		fmt.Fprintf(p, "Usage: `%s`\n\n", cmd.UseLine())
	}
	p.flags(cmd)
	if cmd.HasExample() {
		fmt.Fprintf(p, "```\n%s\n```\n\n", strings.ReplaceAll(strings.TrimPrefix(cmd.Example, "  "), "\n  ", "\n"))
	}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			p.command(sub, "###")
		}
	}
}

func (p *commandsPage) flags(cmd *cobra.Command) {
	var own [][2]string
	var common []string
	for _, row := range ownFlags(cmd) {
		if slices.Contains(p.shared, row) {
			common = append(common, refdocs.Code(strings.Fields(row[0])[0]))
		} else {
			own = append(own, row)
		}
	}
	p.flagTable(own)
	if len(common) > 0 {
		fmt.Fprintf(p, "This command also accepts the following flags, which are described under [Common flags](#common-flags): %s.\n\n", strings.Join(common, ", "))
	}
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
