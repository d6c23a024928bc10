package actorsim

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// maxDelay is the longest delay of a timer in code.
const maxDelay = 800 * time.Millisecond

// code is that of all actors. Its first parameter makes each edit differ, and the second turns the beats on.
const code = `
/** @param {Actor} self @param {string} kind @param {number} n @param {object} more */
function tell(self, kind, n, more) {
  const row = { id: self.key + ' ' + kind + ' ' + n, owner: self.key, site: self.state.site, kind, n, now: self.now, code: %d };
  self.emit(Object.assign(row, more));
}
/** @param {Actor} self @param {{id: string, site: string, kind?: string}} row */
function onMessage(self, row) {
  if (row.kind === 'beat') return;
  if (!self.state.count) {
    self.state = { site: row.site, count: 0, beats: 0 };
    if (%t) self.setTimer('beat', 400);
  }
  const n = ++self.state.count;
  const delay = 1 + (n * 271) %% 800;
  self.setTimer(String(n), delay);
  tell(self, 'count', n, { input: row.id, due: self.now + delay });
}
/** @param {Actor} self @param {string} name */
function onTimer(self, name) {
  if (name !== 'beat') return tell(self, 'timer', Number(name), {});
  self.setTimer('beat', 400);
  tell(self, 'beat', ++self.state.beats, { total: self.state.count });
}`

const query = `WITH counted AS (SELECT * FROM actor.device(devices %[1]s PARTITION BY deviceId))
SELECT * INTO [%[2]s] FROM counted WHERE n > -%[3]d
SELECT * INTO [%[2]s] FROM actor.site(counted PARTITION BY site)`

// pipeline is one pipeline of the test, with what it has written.
type pipeline struct {
	name, timestamp       string
	codeEdits, queryEdits int
	ledger                *ledger
}

// topic returns the result topic. Its name is unique, because runs may share a Kafka cluster.
func (r *run) topic(p *pipeline) string { return r.hub.Name + "-" + p.name }

func (r *run) apply(ctx context.Context, p *pipeline) error {
	source := fmt.Sprintf(code, p.codeEdits, true)
	return r.hub.Call(ctx, http.MethodPut, "/pipelines/"+p.name, nil, map[string]any{
		"query": fmt.Sprintf(query, p.timestamp, r.topic(p), p.queryEdits+1), "late": "500ms", "outOfOrder": "200ms",
		"functions": map[string]string{"device": source, "site": source},
	}, nil)
}
