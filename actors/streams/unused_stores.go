package streams

import (
	"path"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
)

// removeUnusedStores deletes the local stores of the sources that none of the runs reads. It goes by the
// definitions and not by the running sources, because a pipeline that waits for its topic keeps its state.
func (rn *Runner) removeUnusedStores(runs []pipelines.Definition) {
	read := map[string]bool{}
	for i := range runs {
		t, err := rn.catalog.Compile(&runs[i])
		if err != nil {
			return // any store may belong to this pipeline
		}
		read[t.Shuffle.Name] = true
		for _, topic := range t.SourceTopics() {
			read[topic] = true
		}
	}
	err := rn.Group.RemoveStores(func(core string) bool {
		name, ours := strings.CutPrefix(core, rn.Hub+".p.")
		number := path.Ext(name)
		return ours && strings.TrimRight(number, "0123456789") == "." && !read[strings.TrimSuffix(name, number)]
	})
	if err != nil {
		rn.Group.Logger.Warn("cannot delete the local state of deleted pipelines; the node tries again at its next start", "err", err)
	}
}
