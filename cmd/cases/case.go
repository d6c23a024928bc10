package cases

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Case is a query or an alarm rule, with records and the rows that it is expected to make of them.
type Case struct {
	File string // that it is from
	Name string // empty: the only one of its file

	Definition pipeline.Definition
	QueryFile  string // that the query is read from; empty: it stands in the case
	Partitions int32  // of each input; 0: one
	Inputs     []Input
	References []Reference
	Schemas    map[uint32]*payload.Schema // stand in for the definition's registry
	Twins      *Content                   // of the devices; nil: the case has none
	Expect     []Expectation
	// State has the keys that actors start with, and ExpectState all keys at the end; nil: the case does not say.
	State, ExpectState *Content
	// InOrder reads the records of each input in the order of their event times, to which
	// no policy applies then.
	InOrder bool
	// Unsupported is a part of the case that can't be had here; nil: none.
	Unsupported error
	// Refused is how many records the query is expected to refuse. nil: the case does not say,
	// and can't run if a record is unreadable.
	Refused *int
	// BadInput says that some records are late or unfit on purpose, so only a failure shows the remarks about them.
	BadInput bool
	// RunOnly says that the case compares no output on purpose.
	RunOnly bool

	// Rule is the alarm rule that the case tests instead of a query; nil: it tests a query.
	Rule *alarm.Rule
	// From is when the rule is applied, and Until is when its test ends; 0: the case does not say.
	From, Until windows.Tick

	folder    *Folder // nil: the case is not part of a folder
	line      int
	ruleFile  string // that the rule is taken from, as the case names it
	queryKey  string // a key of the case that has no meaning for a rule
	every     every
	ofProject bool // of a testConfig.json, whose functions lie beside the query file
}

// every holds for all inputs or outputs that don't say otherwise.
type every struct {
	arrivalBy, device string
	properties        map[string]string
	ordered           bool
	ignore            []string
}

// settle gives the inputs and outputs what holds for every one.
func (c *Case) settle() {
	for i := range c.Inputs {
		in := &c.Inputs[i]
		in.ArrivalBy, in.Device = cmp.Or(in.ArrivalBy, c.every.arrivalBy), cmp.Or(in.Device, c.every.device)
	}
	for i := range c.Expect {
		e := &c.Expect[i]
		e.Ordered = e.Ordered || c.every.ordered
		e.Ignore = slices.Concat(e.Ignore, c.every.ignore)
	}
}

// Input is where the records of a source come from.
type Input struct {
	Name string // as the query calls it; empty: the only one
	Content
	// From is what the name stands for, such as devices; empty: a topic of that name.
	From string
	// ArrivalBy is the expression of a record's arrival, as after TIMESTAMP BY; empty: it
	// arrives at its event time.
	ArrivalBy string
	// Chained says that another pipeline has written the records: see [trial.Chain].
	Chained bool
	// Device sent the records; empty: the one that their field deviceId names.
	Device string
	// Properties are the application properties of all records.
	Properties map[string]string
}

// Expectation is what an output should have.
type Expectation struct {
	Output string // as the query calls it; empty: the only one
	Content
	Ordered bool     // the rows come in this order
	Ignore  []string // columns that are not compared
	line    int
}

// Content are records or rows: in a file, or as a text of the case itself.
type Content struct {
	File      string
	Text      []byte
	Format    Format
	Delimiter rune // of CSV; 0: it is found out
	AllText   bool // values of CSV are text, as in Azure

	// Where Text is written: the file of the case, and the line there of each of its lines.
	caseFile  string
	textLines []int

	items    []item // of a list in the case, whose JSON is in Text
	raw      bool   // each item is one message, even if it is not JSON
	numbered bool   // records are found by their number, because the file is binary
}

// String names a case as its user would.
func (c *Case) String() string {
	if c.Name == "" {
		return c.File
	}
	return c.File + ": " + c.Name
}

// errNothing is a case that would hold whatever the query does.
var errNothing = errors.New("the test case has no expected output; list the expected rows under expect, or name an empty file if you expect no rows")

// prepare reads the query and finds what keeps a case from running before any record is read.
func (c *Case) prepare() error {
	if c.QueryFile != "" {
		text, err := textfile.Text(c.QueryFile, textfile.SQLComments)
		if err != nil {
			return fmt.Errorf("cannot read the query file: %w", err)
		}
		c.Definition.Query = strings.TrimRight(string(text), " \t\n")
	}
	if c.ofProject {
		var err error
		if c.Definition.Functions, err = projectFunctions(filepath.Dir(c.QueryFile), c.Definition.Query); err != nil {
			return err
		}
	}
	bound := map[string]string{}
	for i := range c.Inputs {
		if in := &c.Inputs[i]; in.From != "" && in.Name == "" {
			return fmt.Errorf(`inputs: "from: %s" must be listed under the input name that the query uses`, in.From)
		} else if in.From != "" {
			bound[in.Name] = in.From
		}
	}
	c.Definition.Inputs = pipeline.NamesOf(bound)
	if c.Definition.Query == "" {
		return errors.New("the test case has no query; set the key 'query' to a file name or to SQL text, or run gemello check DIR if the case tests a hub's folder")
	}
	if c.From != 0 || c.Until != 0 {
		return errors.New("the keys 'from' and 'until' apply only to an alarm rule; remove them from the test case of a query")
	}
	if len(c.Expect) == 0 && c.ExpectState == nil && !c.RunOnly {
		return errNothing
	}
	if c.Unsupported != nil {
		return c.Unsupported
	}
	if err := c.loadReferences(); err != nil {
		return err
	}
	if wrong := c.Definition.Validate(); wrong != nil {
		return wrong
	}
	if c.Partitions < 0 || c.Partitions > maxPartitions {
		return fmt.Errorf("partitions: invalid value %d; expected 1 to %d", c.Partitions, maxPartitions)
	}
	return nil
}

const maxPartitions = 1024

// clone copies a case so that one that inherits from it can be changed.
func (c *Case) clone() *Case {
	d := *c
	d.Inputs, d.Expect = slices.Clone(c.Inputs), slices.Clone(c.Expect)
	return &d
}
