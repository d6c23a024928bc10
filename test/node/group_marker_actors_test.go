package node

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// addActors applies a pipeline with three actors. The actor own keeps each device's note. The other
// two get the notes of all devices under a key that equals the insider's ID: site keeps them in its
// state, and broken turns them into dead letters.
func (r *markerRig) addActors() {
	r.T.Helper()
	const keep = `function onMessage(self, row) { self.state[row.note] = true; }`
	const query = `WITH everyone AS (SELECT '` + insider + `' AS deviceId, note FROM devices WHERE note IS NOT NULL)
		SELECT * INTO results FROM actor.own(devices PARTITION BY deviceId)
		SELECT * INTO [site-results] FROM actor.site(everyone PARTITION BY deviceId)
		SELECT * INTO [broken-results] FROM actor.broken(everyone PARTITION BY deviceId)`
	r.Must("PUT", "/pipelines/notes", fmt.Sprintf(`{"query":%q,"functions":{"own":%q,"site":%[2]q,"broken":%q}}`,
		query, keep, `function onMessage(self, row) { throw new Error(row.note); }`))
}

// wantOnlyOwnActors waits until the insider's key has the marker, so that later probes could find it.
func (r *markerRig) wantOnlyOwnActors() {
	r.T.Helper()
	for _, request := range []string{"GET pipelines/notes/state?key=" + insider, "GET topics/gemello.dead-letter/records?from=start"} {
		hubtest.Eventually(r.T, "the marker in "+request, func() bool {
			_, answer := r.ask("admin", request)
			return strings.Contains(answer, marker)
		})
	}
	const request = "GET devices/" + insider + "/actors"
	if _, answer := r.ask("viewer", request); !strings.Contains(answer, `"actor":"own"`) || strings.Contains(answer, `"actor":"site"`) {
		r.T.Errorf("viewer: %s returns %s", request, answer)
	}
	user := fmt.Sprintf(`{"name":"no-results","role":"viewer","devices":%q}`, inMilan)
	r.secrets["no-results"] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", user).Secret
	if _, answer := r.ask("no-results", request); !strings.Contains(answer, `"pipelines":[]`) {
		r.T.Errorf("a user who cannot read the results gets %s", answer)
	}
}
