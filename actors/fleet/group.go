package fleet

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/turns"
)

// This file has what limited users see of jobs and campaigns, and their share of the hub's limits. The
// devices cores keep the work itself inside the group.

// Shares of the limits on jobs and campaigns. They leave room for other groups, and for unlimited users.
const (
	maxActiveInGroup  = 20 // jobs, and separately campaigns, that have not ended
	maxActiveInGroups = 50
	// The jobs of groups run in addition to maxRunningJobs.
	maxRunningInGroup  = 5
	maxRunningInGroups = 10
	// maxKeptInGroup limits the bytes of a group's jobs, and separately of its campaigns, including those that
	// have ended. Every list and every search for due work decodes all of them.
	maxKeptInGroup = 2 << 20
	// keptOverhead is what a job or campaign counts in addition to the texts of its author.
	keptOverhead = 1 << 10
)

// codeProtectedTag is the code of a device whose twin a job did not change, because a tag is protected.
const codeProtectedTag = "ProtectedTag"

// groupCounts counts jobs or campaigns by the conditions of their groups. The key "" is for those without.
type groupCounts map[string]int

// inGroups returns the count of all groups together.
func (c groupCounts) inGroups() (sum int) {
	for _, n := range c {
		sum += n
	}
	return sum - c[""]
}

// checkShare returns why a group cannot have another active job or campaign, or nil. what is the plural.
func (c groupCounts) checkShare(group, what string) error {
	switch {
	case group == "":
	case c[group] >= maxActiveInGroup:
		return fmt.Errorf("%d %s of your group of devices have not ended, which is the limit; wait for one to finish, or cancel one", c[group], what)
	case c.inGroups() >= maxActiveInGroups:
		return fmt.Errorf("the hub has no room for more %s of users who are limited to a group of devices; try again later, or ask an admin", what)
	}
	return nil
}

func jobSize(j *device.Job) int {
	return keptOverhead + len(j.Method) + len(j.Twin) + len(j.Message) + len(j.Condition)
}

func campaignSize(c *campaign.Campaign) int { return keptOverhead + len(c.Condition) + len(c.Confirm) }

// checkKept returns why a group cannot keep jobs or campaigns of a total size, or nil. what is the plural.
func checkKept(group string, size int, what string, history time.Duration) error {
	if group == "" || size <= maxKeptInGroup {
		return nil
	}
	return fmt.Errorf("the %s of your group of devices would take more than %d MiB, which is the limit; the hub deletes each one %s after its end, so try again later, or ask an operator who has no such limit",
		what, maxKeptInGroup>>20, duration.Format(history))
}

// takeTurn makes a group's creations on this node wait for each other. Otherwise simultaneous requests
// would all find room in the group's share.
func takeTurn(ctx context.Context, creating *turns.ByKey, group string) (done func(), err error) {
	if group == "" {
		return func() {}, nil
	}
	return creating.Take(ctx, group)
}

// mayRun reports whether another job of a group can run beside the counted jobs.
func (c groupCounts) mayRun(group string) bool {
	if group == "" {
		return c[""] < maxRunningJobs
	}
	return c[group] < maxRunningInGroup && c.inGroups() < maxRunningInGroups
}

// SetPatchCheck sets the function that refuses a twin patch which a limited user must not make. The
// jobs of groups wait until it is set.
func (js *JobRunner) SetPatchCheck(check PatchCheck) { js.checkPatch.Store(&check) }

// GroupJob is [JobRunner.Job] for a user who is limited to the devices of a condition. It finds only the
// jobs that were created with that condition, and counts only the devices that still match it.
func (js *JobRunner) GroupJob(ctx context.Context, group, id string) (device.JobView, error) {
	j, err := js.readJob(ctx, id)
	if err != nil {
		return device.JobView{}, err
	}
	if j.Group != group {
		return device.JobView{}, fmt.Errorf("%w: %s", device.ErrJobNotFound, id)
	}
	return js.viewInGroup(ctx, j)
}

// GroupJobs is to [JobRunner.Jobs] what GroupJob is to Job.
func (js *JobRunner) GroupJobs(ctx context.Context, group string, t device.JobType, s device.JobStatus, after string, limit int) ([]device.JobView, error) {
	return js.list(ctx, limit, js.viewInGroup, func(j *device.Job) bool { return j.Group == group && listed(j, t, s, after) })
}

// viewInGroup counts the rows one by one, because the stored counts include devices that have left.
func (js *JobRunner) viewInGroup(ctx context.Context, j *device.Job) (device.JobView, error) {
	pages, err := fanout.Collect(ctx, js.Registry.Partitions(), func(ctx context.Context, p int32) (sum jobTally, err error) {
		for more := true; more; more = sum.Next != "" {
			page, err := registry.Read(ctx, js.Registry, p, tallyJob{j.ID, sum.Next})
			if err != nil {
				return sum, err
			}
			sum.Counts.Sum(page.Counts)
			sum.Next, sum.Left = page.Next, sum.Left || page.Left
		}
		return sum, nil
	})
	v := device.JobView{Job: *j}
	for _, page := range pages {
		v.Counts.Sum(page.Counts)
		if page.Left && v.Reason != "" { // the reason counts devices
			v.Reason = "the job was halted because too many devices failed"
		}
	}
	return v, err
}

// tallyJob counts the rows of a page whose devices are in the job's group.
type tallyJob struct{ ID, After string }

type jobTally struct {
	Counts device.JobCounts
	Left   bool   // a row was not counted
	Next   string // "" at the end
}

func (q tallyJob) Serve(c *devices.Core) (t jobTally, err error) {
	t.Next, err = c.JobRows(q.ID, q.After, jobRowsPage, func(r *devices.JobDevice) bool {
		if t.Left = t.Left || r.Outside; !r.Outside {
			t.Counts.Total++
			t.Counts.Add(r.Row.Status, +1)
		}
		return true
	})
	return t, err
}

// Tally counts the rows of a campaign whose devices are still in the campaign's group.
func (cs *Campaigns) Tally(ctx context.Context, id string) (all campaign.Tally, err error) {
	parts, err := fanout.Collect(ctx, cs.o.Registry.Partitions(), func(ctx context.Context, p int32) (sum campaign.Tally, err error) {
		for after, more := "", true; more; more = after != "" {
			page, err := registry.Read(ctx, cs.o.Registry, p, tallyCampaign{id, after})
			if err != nil {
				return sum, err
			}
			sum.Add(page.Tally)
			after = page.Next
		}
		return sum, nil
	})
	for _, part := range parts {
		all.Add(part)
	}
	return all, err
}

// tallyCampaign is tallyJob for a campaign.
type tallyCampaign struct{ ID, After string }

type campaignTally struct {
	Tally campaign.Tally
	Next  string
}

func (q tallyCampaign) Serve(c *devices.Core) (t campaignTally, err error) {
	t.Next, t.Tally.Left, err = c.CampaignRowsInGroup(q.ID, q.After, jobRowsPage, func(r *campaign.Row) bool {
		t.Tally.Count(r)
		return true
	})
	return t, err
}
