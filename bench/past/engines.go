package past

import (
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
)

// cost is what one request took.
type cost struct{ wall, cpu time.Duration }

// engine answers the benchmark's questions about all readings.
type engine interface {
	// messages returns the number of a device's messages, after it has fetched them oldest first.
	messages(ctx context.Context, device string) (int, cost, error)
	// scan counts the readings that have a temperature.
	scan(ctx context.Context) (int64, cost, error)
	// panel returns the rows of a dashboard's query.
	panel(ctx context.Context, p *panel) ([]row, cost, error)
}

// node asks a gemello node about the readings since from.
type node struct {
	*bench.Node
	from time.Time
}

func (n node) request(ctx context.Context, method, path string, query url.Values, body []byte) ([]byte, cost, error) {
	cpu, start := n.CPU(), time.Now()
	response, err := n.Admin.Request(ctx, method, path, query, nil, body)
	if err != nil {
		return nil, cost{}, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return answer, cost{time.Since(start), n.CPU() - cpu}, err
}

func (n node) messages(ctx context.Context, device string) (int, cost, error) {
	lines, c, err := n.request(ctx, http.MethodGet, "/devices/"+device+"/history", url.Values{"from": {n.from.Format(time.RFC3339)}}, nil)
	return bytes.Count(lines, []byte{'\n'}), c, err
}

func (n node) query(ctx context.Context, text string, rows any) (cost, error) {
	return n.post(ctx, map[string]string{"query": text, "from": n.from.Format(time.RFC3339)}, rows)
}

func (n node) post(ctx context.Context, members map[string]string, rows any) (cost, error) {
	request, _ := json.Marshal(members) // strings cannot fail
	answer, c, err := n.request(ctx, http.MethodPost, "/sql", nil, request)
	if err != nil {
		return c, err
	}
	return c, json.Unmarshal(answer, &struct{ Rows any }{rows})
}

func (n node) scan(ctx context.Context) (int64, cost, error) {
	var rows [1]struct{ N int64 }
	c, err := n.query(ctx, "SELECT COUNT(temperature) AS n FROM devices", &rows)
	return rows[0].N, c, err
}

func (n node) panel(ctx context.Context, p *panel) (rows []row, c cost, err error) {
	c, err = n.query(ctx, p.own, &rows)
	return rows, c, err
}

//go:embed peer.py
var duckDBScript string

// duckDB asks DuckDB, which runs in a Python process, about the files that match a pattern.
//
// For scans and panels, DuckDB first copies the readings to a separate Parquet file, with a typed column for
// each field. That is the table which an analyst would load if gemello's queries were too slow. Its times have no
// zone, with which DuckDB is fastest.
type duckDB struct {
	files   string
	process *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
	stderr  strings.Builder
}

// checkDuckDB fails early, because writing the files takes minutes.
func checkDuckDB(ctx context.Context, python string) error {
	if err := exec.CommandContext(ctx, python, "-c", "import duckdb").Run(); err != nil {
		return fmt.Errorf("cannot load DuckDB in %s (%w); run 'pip install duckdb', name another Python with --python, or set --peer=false", python, err)
	}
	return nil
}

func startDuckDB(ctx context.Context, python string) (*duckDB, error) {
	d := &duckDB{process: exec.CommandContext(ctx, python, "-c", duckDBScript)}
	d.process.Stderr = &d.stderr
	in, inErr := d.process.StdinPipe()
	out, outErr := d.process.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	d.in, d.out = in, bufio.NewReader(out)
	if err := d.process.Start(); err != nil {
		return nil, err
	}
	return d, nil
}

// copyReadings gives DuckDB its typed file, with the readings in the files that match a pattern.
func (d *duckDB) copyReadings(files, typed string) error {
	d.files = files
	_, _, err := d.query(nil, fmt.Sprintf(`COPY (SELECT epoch_ms(epoch_ms(time)) AS time, device, fields.* FROM read_parquet(%s)) TO %s (COMPRESSION zstd);
		CREATE VIEW readings AS FROM read_parquet(%[2]s);
		CREATE VIEW devices AS SELECT device AS deviceId, * EXCLUDE (device) FROM readings`, quote(files), quote(typed)))
	return err
}

// store writes the rows of a query to a Parquet file.
func (d *duckDB) store(query, file string) (cost, error) {
	_, c, err := d.query(nil, fmt.Sprintf("COPY (%s) TO %s (COMPRESSION zstd)", query, quote(file)))
	return c, err
}

// view gives a name to the rows of a query.
func (d *duckDB) view(name, query string) error {
	_, _, err := d.query(nil, fmt.Sprintf("CREATE VIEW %s AS %s", name, query))
	return err
}

func quote(path string) string { return "'" + strings.ReplaceAll(path, "'", "''") + "'" }

func (d *duckDB) stop() {
	d.in.Close()
	_ = d.process.Wait() // query has reported any failure
}

// query returns the number of rows, and decodes them into rows unless that is nil.
func (d *duckDB) query(rows any, text string, parameters ...string) (int, cost, error) {
	err := json.NewEncoder(d.in).Encode(map[string]any{"sql": text, "parameters": parameters, "rows": rows != nil})
	var line []byte
	if err == nil {
		line, err = d.out.ReadBytes('\n')
	}
	if err != nil {
		d.stop()
		return 0, cost{}, fmt.Errorf("DuckDB has failed: %w: %s", err, d.stderr.String())
	}
	answer := struct {
		Wall, CPU float64
		Count     int
		Rows      any
	}{Rows: rows}
	err = json.Unmarshal(line, &answer)
	return answer.Count, cost{time.Duration(answer.Wall * 1e9), time.Duration(answer.CPU * 1e9)}, err
}

func (d *duckDB) messages(_ context.Context, device string) (int, cost, error) {
	return d.query(nil, "SELECT epoch_ms(time) AS t, decode(body) AS body FROM read_parquet(?) WHERE device = ? ORDER BY time", d.files, device)
}

func (d *duckDB) scan(context.Context) (int64, cost, error) {
	var rows [1]struct{ N int64 }
	_, c, err := d.query(&rows, "SELECT COUNT(temperature) AS n FROM readings")
	return rows[0].N, c, err
}

func (d *duckDB) panel(_ context.Context, p *panel) (rows []row, c cost, err error) {
	_, c, err = d.query(&rows, p.peer)
	return rows, c, err
}
