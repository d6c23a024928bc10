package api

import (
	"context"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
)

// maxWaiting is how many requests of one caller may wait for a pool that a service's many workers use.
const maxWaiting = 1024

// commonPools are the pools of which the admin API and the service API each have their own.
type commonPools struct {
	bodies  *share.Pool
	queries *share.Pool // each holds a page of up to 8 MiB
}

// newCommonPools returns the pools of an API. Only the admin API has admins to reserve places for.
func newCommonPools(r *share.Registry, api string) commonPools {
	bodies := share.Options{
		Name: api + "-bodies", What: "bodies of requests and responses", Bytes: true, Size: 48 << 20, Largest: 4 << 20, Waiting: maxWaiting, Overdraft: true,
	}
	queries := share.Options{Name: api + "-queries", What: "device queries", Size: 8, Waiting: maxWaiting}
	if api == "admin" {
		bodies.Reserved, queries.Reserved = 16<<20, 2
	}
	return commonPools{r.New(bodies), r.New(queries)}
}

// adminPools are the limits that the users of the admin API share.
type adminPools struct {
	commonPools
	readers    *share.Pool // each holds a consumer and its buffers
	searches   *share.Pool // each holds the newest records of a topic, or the points of a chart
	filters    *share.Pool
	pages      *share.Pool // each holds up to maxFollowed feeds
	transfers  *share.Pool // each holds hundreds of devices
	checks     *share.Pool
	dryRuns    *share.Pool
	references *share.Pool
}

func newAdminPools(r *share.Registry) adminPools {
	// One such request can take 100 MiB.
	heavy := func(name, what string) *share.Pool {
		return r.New(share.Options{Name: name, What: what, Size: 2, Reserved: 1, PerHolder: 1})
	}
	return adminPools{
		commonPools: newCommonPools(r, "admin"),
		readers:     r.New(share.Options{Name: "topic-readers", What: "topic readers", Size: 32, Reserved: 4}),
		searches:    r.New(share.Options{Name: "topic-searches", What: "searches for the newest records or the chart of a topic", Size: 8, Reserved: 2}),
		filters:     r.New(share.Options{Name: "topic-filters", What: "compiled filter conditions", Bytes: true, Size: 24 << 20, Reserved: 4 << 20, Overdraft: true}),
		pages:       r.New(share.Options{Name: "console-pages", What: "open console pages", Size: 64, Reserved: 8}),
		transfers:   r.New(share.Options{Name: "device-transfers", What: "device exports, imports, backups and twin histories", Size: 4, Reserved: 1}),
		checks:      heavy("pipeline-checks", "pipeline checks"),
		dryRuns:     heavy("dry-runs", "dry runs"),
		references:  heavy("reference-data", "uploads and downloads of reference data"),
	}
}

// HolderOf returns the holder that a user's requests are charged to.
func HolderOf(u users.User) share.Holder {
	if u.May(users.Administer) {
		return share.Admin(u.Name)
	}
	return share.User(u.Name)
}

// take takes one place for the caller of ctx, or fails at once.
func take(ctx context.Context, p *share.Pool) (*share.Lease, error) {
	return p.TakeFor(ctx, 1)
}

// waitFor takes one place for the caller of ctx, and waits for it until the timeout or ctx ends.
func waitFor(ctx context.Context, p *share.Pool, timeout time.Duration) (*share.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return p.Wait(ctx, share.FromContext(ctx), 1)
}

// admit takes the place that the call's operation holds until its response is written. It returns
// a nil lease for other operations, of which some take places in their handlers.
func (p *commonPools) admit(ctx context.Context, c *rest.Call) (*share.Lease, error) {
	if c.Operation == "list_devices" || c.Operation == "check_condition" || c.Operation == "query" && !rest.WantsEvents(c.R) {
		return p.queries.Wait(ctx, share.FromContext(ctx), 1)
	}
	return nil, nil
}

// replaceWait is how long a streamed dry run waits for the one that its user has just canceled.
const replaceWait = 750 * time.Millisecond

// admit extends [commonPools.admit] to the operations of the admin API.
func (p *adminPools) admit(ctx context.Context, c *rest.Call) (*share.Lease, error) {
	switch h := share.FromContext(ctx); c.Operation {
	case "live":
		return take(ctx, p.pages)
	case "export_devices", "import_devices", "backup", "twin_history":
		return take(ctx, p.transfers)
	case "check_pipeline":
		return p.checks.Wait(ctx, h, 1)
	case "try_pipeline":
		if rest.WantsEvents(c.R) {
			return waitFor(ctx, p.dryRuns, replaceWait)
		}
		return p.dryRuns.Wait(ctx, h, 1)
	case "get_reference", "set_reference":
		return p.references.Wait(ctx, h, 1)
	}
	return p.commonPools.admit(ctx, c)
}

// takeFilter takes the memory for a filter condition. Call it before the condition is compiled.
func (p *adminPools) takeFilter(ctx context.Context, condition string) (*share.Lease, error) {
	if condition == "" {
		return nil, nil
	}
	return p.filters.TakeFor(ctx, sql.ConditionMemory(condition))
}

// topicReader has the places of one request that reads a topic.
type topicReader struct{ reader, filter, search *share.Lease }

// openReader takes the places for a request, and then compiles its filter condition into r.Accept.
// The caller releases the search at the first progress, when the newest records have been sent.
func (a *Admin) openReader(ctx context.Context, r *TailRequest, condition string) (t topicReader, err error) {
	if t.reader, err = take(ctx, a.pools.readers); err == nil {
		t.filter, err = a.pools.takeFilter(ctx, condition)
	}
	if err == nil && condition != "" {
		earlier := r.Accept
		var matches func(*TopicRecord) bool
		if matches, err = a.o.Topics.Condition(r.Topic, condition); r.format != nil {
			matches = decoded(r.format, matches)
		}
		r.Accept = func(record *TopicRecord) bool { return (earlier == nil || earlier(record)) && matches(record) }
	}
	if err == nil && r.Last > 0 {
		t.search, err = waitFor(ctx, a.pools.searches, a.Timeout)
	}
	if err != nil {
		t.release()
	}
	return t, err
}

func (t *topicReader) release() {
	t.search.Release()
	t.filter.Release()
	t.reader.Release()
}

// AdmitSearch gives the caller a place among the searches for the newest records of a topic, or an
// error if all places are taken. The caller must release the place.
func (a *Admin) AdmitSearch(ctx context.Context) (*share.Lease, error) {
	return take(ctx, a.pools.searches)
}
