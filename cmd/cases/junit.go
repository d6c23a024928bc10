package cases

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"strings"
	"time"
)

// Report collects outcomes for JUnit XML, which build servers read.
type Report struct {
	suites []*suite
	total  suite
}

type suite struct {
	XMLName  xml.Name   `xml:"testsuite"`
	Name     string     `xml:"name,attr"`
	Tests    int        `xml:"tests,attr"`
	Failures int        `xml:"failures,attr"`
	Errors   int        `xml:"errors,attr"`
	Time     seconds    `xml:"time,attr"`
	Cases    []testcase `xml:"testcase"`
}

type testcase struct {
	Name    string   `xml:"name,attr"`
	Class   string   `xml:"classname,attr"`
	Time    seconds  `xml:"time,attr"`
	Failure *problem `xml:"failure"`
	Error   *problem `xml:"error"`
	Output  string   `xml:"system-out,omitempty"`
}

type problem struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

type seconds time.Duration

// MarshalText implements encoding.TextMarshaler.
func (s seconds) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%.6f", time.Duration(s).Seconds()), nil
}

// Add takes the outcome of a case, which took so long.
func (r *Report) Add(o *Outcome, took time.Duration) error {
	var text strings.Builder
	if err := o.Print(&text); err != nil {
		return err
	}
	t := testcase{Name: o.Case.Name, Class: o.Case.File, Time: seconds(took)}
	if t.Name == "" {
		t.Name = o.Case.File
	}
	s := r.suiteOf(o.Case.File)
	for _, s := range []*suite{s, &r.total} {
		s.Tests++
		s.Time += seconds(took)
		if o.Err != nil {
			s.Errors++
		} else if !o.Passed() {
			s.Failures++
		}
	}
	if o.Err != nil {
		t.Error = &problem{Message: "the test case cannot run", Text: text.String()}
	} else if !o.Passed() {
		t.Failure = &problem{Message: "the rows differ from the expected rows", Text: text.String()}
	} else {
		t.Output = text.String()
	}
	s.Cases = append(s.Cases, t)
	return nil
}

// suiteOf returns the suite of a file; cases of one file come one after the other.
func (r *Report) suiteOf(file string) *suite {
	if n := len(r.suites); n > 0 && r.suites[n-1].Name == file {
		return r.suites[n-1]
	}
	s := &suite{Name: file}
	r.suites = append(r.suites, s)
	return s
}

// XML returns the report.
func (r *Report) XML() ([]byte, error) {
	all := struct {
		XMLName  xml.Name `xml:"testsuites"`
		Tests    int      `xml:"tests,attr"`
		Failures int      `xml:"failures,attr"`
		Errors   int      `xml:"errors,attr"`
		Time     seconds  `xml:"time,attr"`
		Suites   []*suite
	}{Tests: r.total.Tests, Failures: r.total.Failures, Errors: r.total.Errors, Time: r.total.Time, Suites: r.suites}
	var b bytes.Buffer
	b.WriteString(xml.Header)
	e := xml.NewEncoder(&b)
	e.Indent("", "  ")
	if err := e.Encode(&all); err != nil {
		return nil, err
	}
	b.WriteByte('\n')
	return b.Bytes(), nil
}
