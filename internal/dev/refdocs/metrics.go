package refdocs

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Metric is a Prometheus metric as the source declares it.
type Metric struct {
	Name, Type, Help string
	Labels           []string // sorted
}

// Row returns the metric's row on the metrics page.
func (m Metric) Row() string {
	labels := make([]string, 0, len(m.Labels))
	for _, l := range m.Labels {
		labels = append(labels, Code(l))
	}
	return Row(Code(m.Name), m.Type, strings.Join(labels, ", "), Prose(m.Help))
}

// metricPrefix starts every metric name. Some packages add it when they register a metric.
const metricPrefix = "gemello_"

// Metrics returns all metrics that the Go files under root declare, sorted by name.
//
// It reads the source because no running node exports every metric: some exist only in a cluster
// or with a bridge, and a metric with labels is missing until its first event. It understands
// calls such as NewCounterVec(CounterOpts{...}, labels), also inside a local helper function that
// takes the name and help as parameters, and NewDesc in a file that collects only gauges. Any other way
// to declare a metric is an error, so a metric cannot be missed. A test in package hub compares the
// result with a running node.
func Metrics(root string) ([]Metric, error) {
	var all []Metric
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		name := filepath.Base(path)
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != root && (name[0] == '.' || name == "node_modules" || name == "testdata"):
			return filepath.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte("client_golang/prometheus")) {
			return err
		}
		found, err := metricsIn(path, source)
		all = append(all, found...)
		return err
	})
	slices.SortFunc(all, func(a, b Metric) int { return strings.Compare(a.Name, b.Name) })
	return all, err
}

var constructor = regexp.MustCompile(`^New(Counter|Gauge|Histogram|Summary|Untyped|Desc)(Vec|Func)?$`)

var otherThanGauge = regexp.MustCompile(`CounterValue|UntypedValue|NewConst(Histogram|Summary)`)

// scanner finds the metrics of one file.
type scanner struct {
	files   *token.FileSet
	metrics []Metric
	err     error
	// onlyGauges says that the file's collectors give no other values than gauges. NewDesc has no type.
	onlyGauges bool
}

// scope maps local names to the expressions that they stand for.
type scope map[string]ast.Expr

func metricsIn(path string, source []byte) ([]Metric, error) {
	s := scanner{files: token.NewFileSet()}
	s.onlyGauges = bytes.Contains(source, []byte("GaugeValue")) && !otherThanGauge.Match(source)
	file, err := parser.ParseFile(s.files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, decl := range file.Decls {
		s.walk(decl, scope{})
	}
	return s.metrics, s.err
}

func (s *scanner) walk(root ast.Node, names scope) {
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ValueSpec:
			if len(n.Names) == 1 && len(n.Values) == 1 {
				names[n.Names[0].Name] = n.Values[0]
			}
		case *ast.AssignStmt:
			if id, ok := n.Lhs[0].(*ast.Ident); ok && n.Tok == token.DEFINE && len(n.Lhs) == 1 {
				names[id.Name] = n.Rhs[0]
				_, helper := n.Rhs[0].(*ast.FuncLit)
				return !helper // a helper's body is read at each call
			}
		case *ast.CallExpr:
			switch f := names.resolve(n.Fun).(type) {
			case *ast.FuncLit:
				if f != n.Fun {
					s.walk(f.Body, names.bind(f, n.Args))
				}
			case *ast.SelectorExpr:
				if m := constructor.FindStringSubmatch(f.Sel.Name); m != nil {
					s.declare(n, strings.ToLower(m[1]), m[2] == "Vec", names)
				}
			}
		}
		return true
	})
}

func (s *scanner) declare(call *ast.CallExpr, kind string, vector bool, names scope) {
	m, ok := Metric{Type: kind}, false
	if opts, isLiteral := call.Args[0].(*ast.CompositeLit); isLiteral {
		ok = names.readOptions(opts, &m)
	}
	if kind == "desc" && s.onlyGauges {
		m, ok = names.readGaugeDesc(call.Args)
	}
	if ok && vector {
		var labels []string
		labels, ok = names.list(call.Args[1])
		m.Labels = append(m.Labels, labels...)
	}
	if !ok {
		s.err = errors.Join(s.err, fmt.Errorf("%s: cannot read this metric for the metrics page; give Name, Help and the labels as literals", s.files.Position(call.Pos())))
		return
	}
	m.Name = metricPrefix + strings.TrimPrefix(m.Name, metricPrefix)
	slices.Sort(m.Labels)
	s.metrics = append(s.metrics, m)
}

// readGaugeDesc reads the arguments of NewDesc, and reports whether it could.
func (names scope) readGaugeDesc(args []ast.Expr) (Metric, bool) {
	name, hasName := names.text(args[0])
	help, hasHelp := names.text(args[1])
	labels, hasLabels := names.list(args[2])
	hasConstLabels := fmt.Sprint(args[3]) != "nil"

	isRead := hasName && hasHelp && hasLabels
	return Metric{Name: name, Type: "gauge", Help: help, Labels: labels}, isRead && !hasConstLabels
}

// readOptions fills m from a literal such as CounterOpts{...} and reports whether it could.
func (names scope) readOptions(opts *ast.CompositeLit, m *Metric) bool {
	for _, e := range opts.Elts {
		field, ok := e.(*ast.KeyValueExpr)
		if !ok {
			return false
		}
		switch fmt.Sprint(field.Key) {
		case "Name":
			m.Name, ok = names.text(field.Value)
		case "Help":
			m.Help, ok = names.text(field.Value)
		case "ConstLabels":
			m.Labels, ok = names.list(field.Value)
		case "Namespace", "Subsystem":
			ok = false
		}
		if !ok {
			return false
		}
	}
	return m.Name != "" && m.Help != ""
}

// bind returns the scope inside a call of helper.
func (names scope) bind(helper *ast.FuncLit, args []ast.Expr) scope {
	inner := maps.Clone(names)
	maps.DeleteFunc(inner, func(_ string, e ast.Expr) bool { return e == helper }) // no recursion
	for _, param := range helper.Type.Params.List {
		for _, id := range param.Names {
			if _, variadic := param.Type.(*ast.Ellipsis); variadic {
				inner[id.Name] = &ast.CompositeLit{Elts: args}
			} else if len(args) > 0 {
				inner[id.Name], args = names.resolve(args[0]), args[1:]
			}
		}
	}
	return inner
}

func (names scope) resolve(e ast.Expr) ast.Expr {
	if id, ok := e.(*ast.Ident); ok && names[id.Name] != nil {
		return names[id.Name]
	}
	return e
}

// text evaluates a string literal or a sum of them.
func (names scope) text(e ast.Expr) (string, bool) {
	switch e := names.resolve(e).(type) {
	case *ast.BasicLit:
		s, err := strconv.Unquote(e.Value)
		return s, err == nil
	case *ast.BinaryExpr:
		left, leftOK := names.text(e.X)
		right, rightOK := names.text(e.Y)
		return left + right, leftOK && rightOK
	}
	return "", false
}

// list evaluates a slice of strings, the keys of a map, or an append to a slice.
func (names scope) list(e ast.Expr) (list []string, ok bool) {
	var items []ast.Expr
	switch e := names.resolve(e).(type) {
	case *ast.CompositeLit:
		items = e.Elts
	case *ast.CallExpr:
		if fmt.Sprint(e.Fun) != "append" {
			return nil, false
		}
		if list, ok = names.list(e.Args[0]); !ok {
			return nil, false
		}
		items = e.Args[1:]
	default:
		return nil, false
	}
	for _, item := range items {
		if pair, isPair := item.(*ast.KeyValueExpr); isPair {
			item = pair.Key
		}
		s, ok := names.text(item)
		if !ok {
			return nil, false
		}
		list = append(list, s)
	}
	return list, true
}
