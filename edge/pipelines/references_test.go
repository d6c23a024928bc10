package pipelines

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/manifest"
)

func TestModulesShareTheMemoryForReferenceData(t *testing.T) {
	table := "id,site\n" + strings.Repeat("d1,north\n", 5000) // 775,000 bytes when it is loaded
	d := New(Options{Dir: t.TempDir(), TotalMemory: 3 << 20, File: func(context.Context, string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(table)), nil
	}})
	settings := []byte(`{"query":"SELECT 1","references":{"sites":{"file":"sites.csv","sha256":"` + hashOf([]byte(table)) + `"}}}`)
	modules := []manifest.Module{{Name: "a", Settings: settings}, {Name: "b", Settings: settings}}
	if err := d.CheckBudget(t.Context(), modules[:1]); err != nil {
		t.Errorf("one module: %v", err)
	}
	err := d.CheckBudget(t.Context(), modules)
	if manifest.Code(err) != manifest.CodeUnreadable || !strings.Contains(err.Error(), "about 2 MiB of memory, but may use only 1 MiB") {
		t.Errorf("two modules: %v", err)
	}
}
