package datacmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
)

// typeTest holds the flags of gemello type test.
type typeTest struct {
	app                  *cli.App
	file, twin, topic    string
	messages, properties []string
	json                 bool
}

// testedSample is the outcome of one sample.
type testedSample struct {
	Sample string `json:"sample"`
	driver.Result
	Failures []string `json:"failures"`
	// Sent has the converted values of a sample that sets fields.
	Sent map[string]json.RawMessage `json:"sent,omitempty"`
}

func newTypeTestCmd(a *cli.App) *cobra.Command {
	t := &typeTest{app: a}
	cmd := &cobra.Command{
		Use: "test FILE [SAMPLES...]", Short: "Run sample messages through a device type, without a hub", Args: cobra.ArbitraryArgs,
		Long: "Print the readings that the type in FILE makes of some messages. SAMPLES are YAML files with a list of messages and " +
			"their expected readings. Any other file, or standard input for -, is one message. " +
			"The command fails if a reading differs from what is expected, or if a message without expected readings has a problem.",
		Example: "gemello type test thermostat.yaml samples.yaml\n" +
			`gemello type test thermostat.yaml --message 1767348000,77,1 --twin @twin.json`,
		RunE: t.run,
	}
	f := cmd.Flags()
	f.StringVarP(&t.file, "file", "f", "", "same as FILE")
	f.StringArrayVar(&t.messages, "message", nil, "text of a message; can be repeated")
	f.StringVar(&t.twin, "twin", "", "twin of the messages that are not in a YAML file, as JSON or @FILE")
	f.StringArrayVar(&t.properties, "property", nil, "property of those messages, as NAME=VALUE; can be repeated")
	f.StringVar(&t.topic, "topic", "", "MQTT topic of those messages")
	f.BoolVar(&t.json, "json", false, "print the output as JSON")
	return cmd
}

func (t *typeTest) run(cmd *cobra.Command, args []string) error {
	if t.file == "" && len(args) > 0 {
		t.file, args = args[0], args[1:]
	}
	if t.file == "" {
		return config.Usagef("%s: give the YAML file of a type", cli.CommandName(cmd))
	}
	engine := script.NewEngine()
	defer engine.Close()
	compiled, err := readType(t.app, cmd, t.file, engine)
	if err != nil {
		return err
	}
	for _, warning := range compiled.Warnings {
		fmt.Fprintln(t.app.Stderr, "warning:", printable.Text(warning))
	}
	cases, err := t.cases(args)
	if err != nil {
		return config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	reader, tested, failed := driver.NewReader(compiled), []testedSample{}, 0
	for i := range cases {
		c := &cases[i]
		if c.Set != nil {
			sent, failures := c.TryWrites(compiled)
			none := driver.Result{Readings: []driver.Reading{}, Problems: []device.DriverProblem{}}
			tested = append(tested, testedSample{c.Place, none, append([]string{}, failures...), sent})
			failed += min(1, len(failures))
			continue
		}
		result, err := reader.Try(&c.Sample, time.Now(), engine)
		if err != nil {
			return config.Usagef("%s: %s: %v", cli.CommandName(cmd), c.Place, err)
		}
		one := testedSample{c.Place, result, append([]string{}, c.Differences(&result)...), nil}
		if tested = append(tested, one); len(one.Failures) > 0 || c.Expect == nil && len(result.Problems) > 0 {
			failed++
		}
	}
	if empty := neverFilled(compiled, tested); len(empty) > 0 && slices.ContainsFunc(cases, func(c typefile.Case) bool { return c.Set == nil }) {
		fmt.Fprintln(t.app.Stderr, "warning: no message gives a value for", printable.Text(strings.Join(empty, ", "))+"; check the names of the members")
	}
	if err := t.print(compiled.Name, tested, failed); err != nil || failed == 0 {
		return err
	}
	return fmt.Errorf("%d of %d messages failed", failed, len(tested))
}

// neverFilled returns the fields without a value in any reading, which a misspelled member would explain. A
// writable field need not be in the messages.
func neverFilled(t *driver.Type, tested []testedSample) []string {
	filled := map[string]json.RawMessage{}
	for _, s := range tested {
		for _, r := range s.Readings {
			_ = json.Unmarshal(r.Values, &filled) // a reading is an object
		}
	}
	return slices.DeleteFunc(t.FieldNames(), func(name string) bool { return filled[name] != nil || t.Field(name).Write != "" })
}

// cases returns the messages of the flags and of some files.
func (t *typeTest) cases(files []string) (cases []typefile.Case, err error) {
	base := driver.Sample{Properties: map[string]string{}}
	if t.twin != "" {
		if base.Twin, err = t.app.JSONObject("--twin", t.twin); err != nil {
			return nil, err
		}
	}
	if t.topic != "" {
		base.Properties["topic"] = t.topic
	}
	for _, property := range t.properties {
		name, value, ok := strings.Cut(property, "=")
		if !ok {
			return nil, fmt.Errorf("--property: invalid value %s; write NAME=VALUE", config.QuoteValue(property))
		}
		base.Properties[name] = value
	}
	add := func(place, body string) {
		base.Body = body
		cases = append(cases, typefile.Case{Sample: base, Place: place})
	}
	for i, body := range t.messages {
		add(fmt.Sprintf("message %d", i+1), body)
	}
	for _, file := range files {
		if !slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(file))) {
			body, err := t.readMessage(file)
			if err != nil {
				return nil, err
			}
			add(file, string(body))
			continue
		}
		name, text, err := t.app.ReadText(file, textfile.HashComments)
		if err != nil {
			return nil, err
		}
		listed, err := typefile.ParseCases(name, text)
		if err != nil {
			return nil, err
		}
		cases = append(cases, listed...)
	}
	return cases, nil
}

// readMessage returns the bytes of a file as they are, because a device would send them so.
func (t *typeTest) readMessage(file string) ([]byte, error) {
	in := t.app.Stdin
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	body, err := io.ReadAll(io.LimitReader(in, ingest.MaxMessage+1))
	if err == nil && len(body) > ingest.MaxMessage {
		err = fmt.Errorf("%s is larger than a message, which has at most %d KiB", file, ingest.MaxMessage>>10)
	}
	return body, err
}

func (t *typeTest) print(name string, tested []testedSample, failed int) error {
	var b strings.Builder
	if t.json {
		text, err := json.MarshalIndent(tested, "", "  ")
		if err == nil {
			_, err = fmt.Fprintf(t.app.Stdout, "%s\n", printable.JSON(text))
		}
		return err
	}
	for _, s := range tested {
		switch {
		case s.Sent != nil:
			sent, _ := json.Marshal(s.Sent) // the values are JSON
			fmt.Fprintf(&b, "%s: sends %s\n", s.Sample, sent)
		case s.Driver == 0:
			fmt.Fprintf(&b, "%s: no driver\n", s.Sample)
		default:
			fmt.Fprintf(&b, "%s: driver %d\n", s.Sample, s.Driver)
		}
		for _, r := range s.Readings {
			fmt.Fprintf(&b, "  %s  %s\n", r.Time.Format("2006-01-02T15:04:05.000Z"), r.Values)
			for _, name := range r.Unfit {
				if !slices.ContainsFunc(s.Problems, func(p device.DriverProblem) bool { return p.Field == name }) {
					fmt.Fprintf(&b, "  %s: unfit, because the message has no usable value\n", name)
				}
			}
		}
		for _, p := range s.Problems {
			fmt.Fprintf(&b, "  %s: %s: %s\n", cmp.Or(p.Field, "message"), problemText(p.Kind), p.Example)
		}
		for _, failure := range s.Failures {
			fmt.Fprintf(&b, "  FAIL: %s\n", failure)
		}
	}
	if len(tested) == 0 {
		fmt.Fprintf(&b, "the type %s is valid; to see its readings, add --message or a file of samples\n", name)
	} else if failed == 0 {
		fmt.Fprintf(&b, "%d of %[1]d passed\n", len(tested))
	}
	_, err := io.WriteString(t.app.Stdout, printable.Lines(b.String()))
	return err
}
