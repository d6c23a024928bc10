package topiccmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
)

// A move has four steps:
//
//  1. Export the old device's messages that are not voided.
//  2. Import them into the new device. An import skips what it has added before in the same series, so a second
//     run doubles nothing, and equal readings from another move stay apart.
//     Finished readings get an import of their own, because a driver would convert them a second time.
//  3. Export the new device, and look for each message. The import's counts prove nothing, because an import
//     also skips a copy that was voided since.
//  4. Void the old device's messages up to the last exported arrival time. The node refuses if it finds more
//     messages than the export had, as after an import in the meantime. The move then begins again.
//
// Only the last step takes anything away, and it is a single change. So the command keeps no state.
//
// Between steps 2 and 4, both devices have the readings, and a move back would put the copies beside their originals.
// So a move first finishes an interrupted move in the other direction.

const (
	// maxMoveBytes limits an export, which is in memory together with its encoded readings.
	maxMoveBytes = 512 << 20
	moveAttempts = 4
	// endOfTime lets a void take the readings of a device whose clock is ahead, which the export has too.
	endOfTime = "9999-01-01"
	// movedTo begins the reason of a move's void.
	movedTo = "moved to "
)

var errNotCopied = errors.New("some of the copies are missing, voided or corrected")

func newSensorsMoveCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "move OLD_DEVICE NEW_DEVICE", Short: "Move a sensor's past readings to another device", Args: cobra.ExactArgs(2),
		Long: "Import the history of OLD_DEVICE into NEW_DEVICE, check the copies, and then void the originals. " +
			"The drivers of the new device's type read the messages again. Messages that arrive later stay with OLD_DEVICE.\n\n" +
			"If the command is interrupted, run it again. No reading is lost or doubled.",
		Example: "gemello mqtt sensors move zigbee-Kitchen thermostat-7",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := errors.Join(device.ValidID(args[0]), device.ValidID(args[1])); err != nil {
			return config.Usagef("%s: %s", cli.CommandName(cmd), config.OneLine(err.Error()))
		}
		if args[0] == args[1] {
			return config.Usagef("%s: specify two different devices", cli.CommandName(cmd))
		}

		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if err := c.Call(ctx, http.MethodGet, cli.DevicePath(args[1]), nil, nil, nil, nil); err != nil {
				return fmt.Errorf("cannot move readings to %s: %w", args[1], err)
			}
			m := &move{flags: f, client: c.Patient(), from: args[0], to: args[1]}
			defer m.client.Close()
			return m.run(ctx)
		})
	}
	return cmd
}

// move moves the readings of one device to another.
type move struct {
	flags    *cli.AdminFlags
	client   *cli.AdminClient
	from, to string
}

// moved is the outcome of a move.
type moved struct {
	Messages   int64    `json:"messages"`
	Correction string   `json:"correction,omitempty"` // the ID of the void
	Warnings   []string `json:"warnings,omitempty"`
}

func (m *move) run(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		out, err := m.attempt(ctx)
		if err == nil {
			return m.print(out)
		}

		status := client.StatusOf(err)
		if status == http.StatusNotFound {
			return fmt.Errorf("cannot move the readings of %s: %w", m.from, err)
		}

		mayPass := status == http.StatusConflict || status == http.StatusServiceUnavailable || errors.Is(err, errNotCopied)
		if !mayPass || attempt == moveAttempts || !pause.For(ctx, time.Second) {
			return fmt.Errorf("cannot move the readings of %s; none is lost, and the move continues if you repeat the command: %w", m.from, err)
		}
	}
}

func (m *move) attempt(ctx context.Context) (out moved, _ error) {
	back := &move{flags: m.flags, client: m.client, from: m.to, to: m.from}
	isInterrupted, err := back.isInterrupted(ctx)
	if isInterrupted {
		_, err = back.takeSteps(ctx)
	}
	if err != nil {
		return out, err
	}
	return m.takeSteps(ctx)
}

// isInterrupted reports whether an earlier run has made copies that no void has followed.
func (m *move) isInterrupted(ctx context.Context) (bool, error) {
	var list editapi.List
	if err := m.client.Call(ctx, http.MethodGet, "/history/imports", nil, nil, nil, &list); err != nil {
		return false, err
	}
	void, err := m.lastMoveAway(ctx, m.from)
	if err != nil {
		return false, err
	}

	isNewerCopy := func(im *editapi.Listed) bool { return im.Name == m.importName() && im.Time.After(void.Time) }
	return slices.ContainsFunc(list.Imports, isNewerCopy), nil
}

// importName is cut as the node would cut it.
func (m *move) importName() string { return fmt.Sprintf("%.100s", "moved from "+m.from+" to "+m.to) }

func (m *move) takeSteps(ctx context.Context) (out moved, _ error) {
	// The series comes first. If another run ends this move in between, there is then nothing left to export.
	series, err := m.series(ctx)
	if err != nil {
		return out, err
	}
	originals, err := m.export(ctx, m.from, url.Values{"from": {"start"}, "markDecoded": {"true"}})
	if err != nil || originals.messages == 0 {
		return out, err
	}

	// The dry run fails before the first copy if the void would.
	if _, err := m.void(ctx, originals, true); err != nil {
		return out, err
	}

	warnings, err := m.copy(ctx, originals, series)
	if err != nil {
		return out, err
	}
	if err := m.check(ctx, originals); err != nil {
		return out, err
	}

	voided, err := m.void(ctx, originals, false)
	if err != nil {
		return out, err
	}
	return moved{Messages: originals.messages, Correction: voided.Correction.ID, Warnings: slices.Concat(warnings, voided.Notes)}, nil
}

// exported has the messages of a device that are not voided, as JSON lines.
type exported struct {
	raw      []byte // for the drivers of the new device
	finished []byte // corrected, or imported as readings
	messages int64
	untyped  int64     // the raw messages that no driver has read
	last     time.Time // of arrival
}

func (m *move) export(ctx context.Context, id string, query url.Values) (*exported, error) {
	resp, err := m.client.Request(ctx, http.MethodGet, cli.DevicePath(id)+"/history", query, http.Header{"Accept": {export.FramesType}}, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	var all moveBuffer
	if _, err := export.ReadFrames(resp.Body, &all, m.flags.App.Progress.Bar); err != nil {
		return nil, fmt.Errorf("cannot export %s: %w", id, err)
	}

	e := &exported{raw: all.data[:0]} // the raw lines overwrite those that have been read, to save memory
	for line := range bytes.Lines(all.data) {
		var message struct {
			Time                       time.Time
			Voided, Corrected, Decoded bool
			Readings                   json.RawMessage
		}
		if err := json.Unmarshal(line, &message); err != nil {
			return nil, fmt.Errorf("cannot decode the export of %s: %w", id, err)
		}
		if message.Voided {
			continue
		}

		e.messages++
		if message.Time.After(e.last) {
			e.last = message.Time
		}
		if message.Corrected || message.Decoded {
			e.finished = append(e.finished, line...)
			continue
		}

		e.raw = append(e.raw, line...)
		if message.Readings == nil {
			e.untyped++
		}
	}
	return e, nil
}

// each visits the readings that an import makes of the messages.
func (e *exported) each(id string, visit func(*importfile.Reading)) error {
	for _, lines := range [][]byte{e.raw, e.finished} {
		if len(lines) == 0 {
			continue
		}

		_, err := importfile.Read(lines, importfile.Options{Device: id, Raw: true}, func(r *importfile.Reading) error {
			visit(r)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// moveBuffer is a writer that takes at most maxMoveBytes.
type moveBuffer struct{ data []byte }

func (b *moveBuffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > maxMoveBytes {
		return 0, fmt.Errorf("it has more than %d MiB; move it in parts with gemello history, history import --raw and history void", maxMoveBytes>>20)
	}
	b.data = append(b.data, p...)
	return len(p), nil
}

// copy imports the messages into the new device, and returns the warnings of the imports.
func (m *move) copy(ctx context.Context, originals *exported, series string) ([]string, error) {
	first, err := m.importLines(ctx, originals.finished, false, series, 0)
	if err != nil {
		return nil, err
	}
	second, err := m.importLines(ctx, originals.raw, true, series, originals.untyped)
	return append(first, second...), err
}

func (m *move) importLines(ctx context.Context, lines []byte, raw bool, series string, untyped int64) (warnings []string, _ error) {
	if len(lines) == 0 {
		return nil, nil
	}

	batch, result, err := editapi.ReadBatch(lines, editapi.BatchOptions{
		Options: importfile.Options{Device: m.to, Raw: raw}, Series: series, Now: time.Now(), MaxBytes: 4 * maxMoveBytes,
		LookUp: func(device.Ref) (editapi.Sender, error) { return editapi.Sender{}, nil }, // the node runs the drivers
	})
	if err != nil {
		return nil, err
	}

	result.Filled = untyped // it is no news that these fill no field of a type
	err = batch.Send(m.importName(), false, result, func(body []byte, done float64) (out editapi.Imported, err error) {
		m.flags.App.Progress.Bar(done)
		err = m.post(ctx, "/history/import", body, &out)
		return out, err
	})
	return result.Warnings, err
}

// series returns a text that is the same for each run of this move, and differs for any other move to the new device.
func (m *move) series(ctx context.Context) (string, error) {
	// Since its last move, the old device may have got readings that equal those which it gave away.
	ofOld, err := m.lastMoveAway(ctx, m.from)
	if err != nil {
		return "", err
	}

	// The new device may have given the copies of an earlier run away, and the import would skip their voided rows.
	ofNew, err := m.lastMoveAway(ctx, m.to)
	return m.from + " " + ofOld.ID + " " + ofNew.ID + " ", err
}

// lastMoveAway returns the void by which a device has last given its readings away, or the zero value.
func (m *move) lastMoveAway(ctx context.Context, deviceID string) (void amend.Listed, _ error) {
	var list amend.List
	err := m.client.Call(ctx, http.MethodGet, "/history/corrections", url.Values{"device": {deviceID}}, nil, nil, &list)
	for _, c := range list.Corrections {
		if strings.HasPrefix(c.Reason, movedTo) {
			void = *c
		}
	}
	return void, err
}

// check returns an error unless the new device has a copy of each original.
func (m *move) check(ctx context.Context, originals *exported) error {
	missing := map[[sha256.Size]byte]int{}
	first, last := originals.last.UnixMilli(), int64(0)
	err := originals.each(m.to, func(r *importfile.Reading) {
		missing[fingerprint(r)]++
		first, last = min(first, r.Time), max(last, r.Time)
	})
	if err != nil {
		return err
	}

	copies, err := m.export(ctx, m.to, url.Values{"from": {string(pastsql.AppendTime(nil, first))}, "to": {string(pastsql.AppendTime(nil, last+1))}})
	if err == nil {
		err = copies.each(m.to, func(r *importfile.Reading) { missing[fingerprint(r)]-- })
	}
	if err != nil {
		return err
	}

	for _, count := range missing {
		if count > 0 {
			list := m.flags.OnSameNode(shellword.Gemello("history", "corrections", "--device", m.to))
			return fmt.Errorf("%w in %s; undo the changes that hide them, which are listed by: %s", errNotCopied, m.to, list)
		}
	}
	return nil
}

// fingerprint is the same for a message and its copy.
func fingerprint(r *importfile.Reading) [sha256.Size]byte {
	text, _ := json.Marshal([]any{r.Time, r.Module, r.Raw, r.Fields}) // the values were read from JSON
	return sha256.Sum256(text)
}

func (m *move) void(ctx context.Context, originals *exported, dryRun bool) (out amend.Result, err error) {
	request := amend.Request{
		From: "start", To: endOfTime, Reason: movedTo + m.to, DryRun: dryRun,
		ArrivedBefore: originals.last.Add(time.Millisecond), MaxMessages: originals.messages,
	}
	err = m.post(ctx, cli.DevicePath(m.from)+"/history/corrections", rest.Marshal(request), &out)
	return out, err
}

// post makes a call without a timeout.
func (m *move) post(ctx context.Context, path string, body []byte, out any) error {
	resp, err := m.client.Request(ctx, http.MethodPost, path, nil, nil, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return fmt.Errorf("cannot read the response to POST %s: %w", path, err)
	}
	return nil
}

func (m *move) print(out moved) error {
	if m.flags.JSON {
		return m.flags.PrintJSON(out)
	}

	m.flags.App.Warn(out.Warnings...)
	text := fmt.Sprintf("moved %s from %s to %s", plural.Count(out.Messages, "message"), m.from, m.to)
	if out.Messages == 0 {
		text = m.from + " has no readings left to move"
	}
	_, err := fmt.Fprintln(m.flags.App.Stdout, text)
	return err
}
