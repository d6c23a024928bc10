package root

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

const (
	// HelpWidth is that of a terminal as it opens.
	HelpWidth = 80
	// helpColumn is the widest first column of a list; what is longer has a line of its own.
	helpColumn = 28
)

// prepareHelp makes the help of all commands readable on a terminal. It also declares
// --help before the line is read: else -h in front of a command takes the next word for
// its value.
func prepareHelp(root *cobra.Command) {
	helpFlags(root).Bool("all", false, "describe every command, not only the everyday commands")
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		fmt.Fprintf(cmd.OutOrStdout(), "%s\n", reflow(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short))))
		if cmd.Runnable() || cmd.HasSubCommands() {
			fmt.Fprintln(cmd.OutOrStdout())
			writeUsage(cmd.OutOrStdout(), cmd)
		}
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		writeUsage(cmd.OutOrStderr(), cmd)
		return nil
	})
	cli.EachCommand(root, func(cmd *cobra.Command) {
		cmd.InitDefaultHelpFlag()
		cmd.Flags().Lookup("help").Usage = "show this help"
		explainArgs(cmd)
		if cmd.HasExample() {
			cmd.Example = "  " + strings.ReplaceAll(cmd.Example, "\n", "\n  ")
		}
	})
}

// explainArgs adds the usage line to errors about a command's arguments.
func explainArgs(cmd *cobra.Command) {
	check := cmd.Args
	if check == nil {
		return
	}
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return fmt.Errorf("%w (usage: %s)", err, cmd.UseLine())
		}
		return nil
	}
}

func writeUsage(w io.Writer, cmd *cobra.Command) {
	fmt.Fprintln(w, "Usage:")
	if cmd.Runnable() && cmd.Annotations[cli.GroupAnnotation] == "" {
		fmt.Fprintln(w, Wrap(cmd.UseLine(), "  ", "      "))
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(w, "  %s [command]\n", cmd.CommandPath())
	}
	if cmd.HasExample() {
		fmt.Fprintf(w, "\nExamples:\n%s\n", cmd.Example)
	}
	if all, _ := helpFlags(cmd.Root()).GetBool("all"); !all && !cmd.HasParent() {
		writeOverview(w, cmd)
	} else if cmd.HasAvailableSubCommands() {
		writeCommands(w, cmd)
	}
	if cmd.HasAvailableLocalFlags() {
		writeColumns(w, "Flags:", FlagRows(cmd.LocalFlags()), 0)
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(w, "\nRun \"%s [command] --help\" for details.\n", cmd.CommandPath())
	}
}

// helpFlags returns the flags of the command "help".
func helpFlags(root *cobra.Command) *pflag.FlagSet {
	help, _, _ := root.Find([]string{"help"})
	return help.Flags()
}

// writeOverview describes the everyday commands, in the order in which a new user needs them. It only names
// the other commands, so that the everyday commands do not scroll off the screen.
func writeOverview(w io.Writer, root *cobra.Command) {
	everyday := []string{"serve", "status", "console", "device", "type", "tail", "sql", "pipeline", "alarm", "sink", "dashboard", "apply"}
	rows := make([][2]string, len(everyday))
	others := map[string][]string{}
	for _, sub := range root.Commands() {
		if i := slices.Index(everyday, sub.Name()); i >= 0 {
			rows[i] = [2]string{sub.Name(), sub.Short}
		} else if !sub.Hidden {
			others[sub.GroupID] = append(others[sub.GroupID], sub.Name())
		}
	}
	writeColumns(w, "Everyday commands:", rows, 0)
	rows = nil
	for _, g := range root.Groups() {
		if names := others[g.ID]; names != nil {
			rows = append(rows, [2]string{g.Title, strings.Join(names, ", ")})
		}
	}
	writeColumns(w, `More commands ("gemello help --all" describes them):`, rows, 0)
}

// writeCommands lists the subcommands, by group if the command has groups.
func writeCommands(w io.Writer, cmd *cobra.Command) {
	groups := cmd.Groups()
	if len(groups) == 0 {
		groups = []*cobra.Group{{Title: "Commands:"}}
	}
	width := 0
	rows := map[string][][2]string{}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			rows[sub.GroupID] = append(rows[sub.GroupID], [2]string{sub.Name(), sub.Short})
			width = max(width, len(sub.Name()))
		}
	}
	for _, g := range groups {
		writeColumns(w, g.Title, rows[g.ID], width)
	}
}

func FlagRows(flags *pflag.FlagSet) (rows [][2]string) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		name := "    --" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", --" + f.Name
		}
		kind, usage := pflag.UnquoteUsage(f)
		if f.Value.Type() != "bool" {
			name += " " + plainKind(kind)
		}
		if !slices.Contains([]string{"", "0", "0s", "0B", "false", "[]"}, f.DefValue) {
			usage += " (default " + strings.ReplaceAll(strings.Trim(f.DefValue, "[]"), ",", ", ") + ")"
		}
		rows = append(rows, [2]string{strings.TrimSuffix(name, " "), usage})
	})
	return rows
}

// plainKind names what a flag takes in words of people who don't write Go.
func plainKind(kind string) string {
	switch kind {
	case "bool":
		return ""
	case "int32", "int64", "uint", "uint64":
		return "int"
	case "float64", "float32":
		return "float"
	case "stringToString":
		return "NAME=VALUE"
	case "strings", "stringArray", "stringSlice", "ints", "intSlice", "durationSlice":
		return "list"
	}
	if _, name, ok := strings.Cut(kind, "."); ok {
		return strings.ToLower(name) // of a type that reads itself, *config.Size
	}
	return kind
}

// writeColumns writes names with their descriptions beside or below them. The column of
// names is at least width characters wide.
func writeColumns(w io.Writer, title string, rows [][2]string, width int) {
	for _, r := range rows {
		if n := utf8.RuneCountInString(r[0]); n <= helpColumn {
			width = max(width, n)
		}
	}
	fmt.Fprintf(w, "\n%s\n", title)
	rest := strings.Repeat(" ", width+5)
	for _, r := range rows {
		first := fmt.Sprintf("  %-*s   ", width, r[0])
		if utf8.RuneCountInString(r[0]) > width {
			fmt.Fprintf(w, "  %s\n", r[0])
			first = rest
		}
		fmt.Fprintln(w, strings.TrimRight(Wrap(r[1], first, rest), " "))
	}
}

// reflow breaks paragraphs anew; what is indented stays as it is.
func reflow(text string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		if !strings.HasPrefix(p, " ") && !strings.Contains(p, "\n ") && !strings.Contains(p, "\t") {
			paragraphs[i] = Wrap(p, "", "")
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// Wrap breaks text into lines of HelpWidth, the first of which begins with first and the
// others with rest.
func Wrap(text, first, rest string) string {
	var b strings.Builder
	b.WriteString(first)
	at, fresh := utf8.RuneCountInString(first), true
	for _, word := range strings.Fields(text) {
		n := utf8.RuneCountInString(word)
		if !fresh && at+1+n > HelpWidth {
			b.WriteString("\n" + rest)
			at, fresh = utf8.RuneCountInString(rest), true
		}
		if !fresh {
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at, fresh = at+n, false
	}
	return b.String()
}
