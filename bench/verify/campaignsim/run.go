package campaignsim

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const (
	maxNodes     = 9
	maxDevices   = 5000
	maxStages    = 10
	campaignPath = "/campaigns/verify"
	// bystander is a device that the campaign's condition excludes.
	bystander = "bystander"
	// stageWait is the campaign's wait between two stages.
	stageWait = time.Second
	// longOutage is long enough for the other nodes to take over the partitions of a dead node.
	longOutage = 8 * time.Second
)

// errStuck means that all nodes run, but the campaign does not go on.
var errStuck = errors.New("the campaign made no progress")

// run is the state of one call of Run.
type run struct {
	o      verify.Options
	random *rand.Rand
	hub    *simhub.Hub
	ids    []string
	keys   []credential.Key
	ends   []int // the number of devices that have had the offer by the end of each stage
	// permits has a token for each device that may finish its installation. Handing out a share of
	// the permits in each round makes the campaign last exactly as long as the rounds.
	permits chan struct{}
	granted int
}

// Run runs the test against a hub with a number of nodes. Of the options it uses Binary, Dir, Out,
// Devices, Rounds, Seed and Kafka. An error means that the test could not be carried out. What the
// test found is in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	switch {
	case nodes < 1 || nodes > maxNodes:
		return nil, fmt.Errorf("%w: cannot run %d nodes with --campaign; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	case o.Devices < 2 || o.Devices > maxDevices:
		return nil, fmt.Errorf("%w: cannot run %d devices with --campaign; use 2 to %d", verify.ErrOptions, o.Devices, maxDevices)
	case o.Rounds < 0:
		return nil, fmt.Errorf("%w: cannot run %d rounds; use 0 or more", verify.ErrOptions, o.Rounds)
	}
	r := &run{o: o, random: rand.New(rand.NewPCG(o.Seed, 0)), permits: make(chan struct{}, o.Devices)}
	// A stage ends in every second round, so the kills hit both the middle and the end of stages.
	stages := min(max(o.Rounds/2, 2), maxStages, o.Devices)
	for i := range stages {
		r.ends = append(r.ends, o.Devices*(i+1)/stages)
	}
	r.hub = simhub.New(o)
	defer r.hub.Close()
	if err := r.start(ctx, nodes); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub and its campaign: %w", err)
	}
	v := &Verdict{Nodes: nodes, Rounds: o.Rounds, Devices: o.Devices, Stages: stages}
	if err := r.runRounds(ctx); errors.Is(err, errStuck) {
		v.Findings.Note(&v.Lost, "%v", err)
	} else if err != nil {
		return nil, err
	}
	return v, r.judge(ctx, v)
}

func (r *run) start(ctx context.Context, nodes int) error {
	err := r.hub.Start(ctx, nodes, "--log.partitions", "4", "--commit.interval", "100ms", "--files.dir", filepath.Join(r.o.Dir, "files"))
	if err != nil {
		return err
	}
	route := map[string]any{"name": "twins", "source": "TwinChangeEvents", "endpoints": []string{"events"}}
	if err := r.hub.Call(ctx, http.MethodPatch, "/routing", nil, map[string]any{"routes": []any{route}}, nil); err != nil {
		return err
	}
	if err := cmp.Or(r.createDevices(ctx), r.addImage(ctx)); err != nil {
		return err
	}
	var stages []string
	for _, end := range r.ends {
		stages = append(stages, strconv.Itoa(end))
	}
	definition := map[string]any{
		"update": "firmware:2.0", "where": "deviceId != '" + bystander + "'", "stages": strings.Join(stages, ","),
		"haltAbovePercent": 0, "wait": stageWait.String(), "rate": max(r.ends[0], 10), // the offers of a stage take up to a second
	}
	return r.hub.Call(ctx, http.MethodPut, campaignPath, nil, definition, nil)
}

func (r *run) createDevices(ctx context.Context) error {
	r.ids, r.keys = make([]string, r.o.Devices), make([]credential.Key, r.o.Devices)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(simhub.ParallelCalls)
	create := func(id string, into *credential.Key) {
		g.Go(func() (err error) {
			var created struct {
				Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
			}
			if err = r.hub.Call(ctx, http.MethodPut, "/devices/"+id, nil, map[string]string{"deviceId": id}, &created); err == nil {
				*into, err = credential.ParseKey(created.Authentication.SymmetricKey.PrimaryKey)
			}
			return err
		})
	}
	for i := range r.ids {
		r.ids[i] = fmt.Sprint("device-", i+1)
		create(r.ids[i], &r.keys[i])
	}
	create(bystander, new(credential.Key))
	return g.Wait()
}

// addImage tries again while the nodes are still checking that they share their files.
func (r *run) addImage(ctx context.Context) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		image := strings.NewReader("the firmware of gemello verify")
		resp, err := r.hub.Nodes[0].Admin.Upload(ctx, "/updates/firmware/2.0", nil, image, image.Size())
		if err != nil {
			return client.StatusOf(err)/100 != 4, err
		}
		return false, resp.Body.Close()
	})
}

// runRounds lets the devices install their offers until the campaign has completed.
func (r *run) runRounds(ctx context.Context) error {
	var installing sync.WaitGroup
	defer installing.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for i, id := range r.ids {
		random := rand.New(rand.NewPCG(r.o.Seed, uint64(i)+1))
		c := verify.NewTwinClient(id, r.keys[i], r.hub.TLS, func() (string, error) { return r.hub.Address("mqtts", random.IntN) })
		installing.Go(func() { install(ctx, c, r.permits, random) })
	}
	for i := range r.o.Rounds {
		// The last permit is held back, so that the campaign outlasts the last kill.
		if err := r.grant(ctx, min(r.o.Devices*(i+1)/max(r.o.Rounds, 2), r.o.Devices-1)); err != nil {
			return err
		}
		killed, err := r.killNode(ctx)
		if err != nil {
			return fmt.Errorf("round %d failed: %w", i+1, err)
		}
		fmt.Fprintf(r.o.Out, "round %d: killed node %s after %d of %d devices had finished\n", i+1, killed, r.granted, r.o.Devices)
	}
	if err := r.grant(ctx, r.o.Devices); err != nil {
		return err
	}
	return r.await(ctx, func() bool { return r.status(ctx).Status == "completed" })
}

// grant hands out permits until a number of devices have got one, and waits until all are taken.
func (r *run) grant(ctx context.Context, devices int) error {
	for ; r.granted < devices; r.granted++ {
		r.permits <- struct{}{}
	}
	return r.await(ctx, func() bool { return len(r.permits) == 0 })
}

// killNode kills a node and starts it again. If the round has ended a stage, the kill comes before,
// during or after the start of the next stage.
func (r *run) killNode(ctx context.Context) (name string, err error) {
	pause.For(ctx, time.Duration(r.random.Int64N(int64(2*stageWait))))
	if err := r.hub.Failure(); err != nil {
		return "", err
	}
	n := r.hub.Nodes[r.random.IntN(len(r.hub.Nodes))]
	n.Kill()
	if len(r.hub.Nodes) > 1 && r.random.IntN(3) == 0 {
		pause.For(ctx, longOutage)
	}
	return n.Name, r.hub.StartNodes(ctx)
}

// campaignStatus is the part of the admin API's campaign that the test uses.
type campaignStatus struct {
	Status, Reason, WaitingFor string
	Counts                     map[string]int
}

// status returns the zero value while the hub cannot answer.
func (r *run) status(ctx context.Context) (s campaignStatus) {
	_ = r.hub.Nodes[0].Admin.Call(ctx, http.MethodGet, campaignPath, nil, nil, nil, &s)
	return s
}

// await returns when a condition holds, or errStuck after the timeout.
func (r *run) await(ctx context.Context, holds func() bool) error {
	for deadline := time.Now().Add(simhub.Timeout); !holds(); pause.For(ctx, 50*time.Millisecond) {
		if err := cmp.Or(ctx.Err(), r.hub.Failure()); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%w for %s: %+v", errStuck, simhub.Timeout, r.status(ctx))
		}
	}
	return nil
}

// judge compares the twin change events and the campaign's rows with what the devices have done.
func (r *run) judge(ctx context.Context, v *Verdict) error {
	// The campaign can complete before the events of the last answers are committed.
	var histories map[string]*history
	var unreadable error
	err := r.await(ctx, func() bool {
		histories, unreadable = r.readHistories(ctx)
		succeeded := 0
		for _, h := range histories {
			if !h.succeeded.IsZero() {
				succeeded++
			}
		}
		return unreadable == nil && (succeeded >= len(r.ids) || !v.Passed())
	})
	if err != nil && !errors.Is(err, errStuck) || unreadable != nil { // otherwise the verdict says what is missing
		return cmp.Or(unreadable, err)
	}
	rows, err := r.readRows(ctx)
	if err != nil {
		return err
	}
	var s campaignStatus
	if err := r.hub.Call(ctx, http.MethodGet, campaignPath, nil, nil, &s); err != nil {
		return err
	}
	v.judgeDevices(r.ids, histories, rows)
	v.judgeStages(histories, r.ends, stageWait)
	if s.Counts["succeeded"] != len(r.ids) {
		v.Findings.Note(&v.Wrong, "the campaign's counts are %v, but %d devices have succeeded", s.Counts, len(r.ids))
	}
	return nil
}

// readRows returns the statuses of each device's rows in the campaign.
func (r *run) readRows(ctx context.Context) (rows map[string][]string, err error) {
	err = r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		rows = map[string][]string{}
		return true, r.hub.Nodes[0].Admin.Each(ctx, client.Pages{Path: campaignPath + "/rows", Member: "rows"}, func(raw json.RawMessage) error {
			var row struct{ DeviceID, Status string }
			err := json.Unmarshal(raw, &row)
			rows[row.DeviceID] = append(rows[row.DeviceID], row.Status)
			return err
		})
	})
	return rows, err
}
