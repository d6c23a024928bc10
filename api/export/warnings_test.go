package export

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/warning"
)

func TestWarningsAreBoundedAndNoneIsDroppedSilently(t *testing.T) {
	var l warnings
	if l.header() != "" || l.first(maxWarnings) == nil {
		t.Fatalf("no warnings give the header %q and the list %v", l.header(), l.first(maxWarnings))
	}
	const count = maxWarnings + 20
	for i := range count {
		w := warning.Coded{Code: "skippedFile", Message: fmt.Sprintf("größe-😀\n%d", i)}
		if l.add(w); i < maxWarnings {
			l.add(w)
		}
	}
	if all := l.first(maxWarnings); len(all) != maxWarnings+1 || !strings.HasSuffix(all[maxWarnings].Message, ": 20") {
		t.Errorf("%d warnings, of which the last is %v", len(all), all[len(all)-1])
	}

	header := l.header()
	var sent []warning.Coded
	if err := json.Unmarshal([]byte(header), &sent); err != nil || len(header) > maxHeader || strings.ContainsFunc(header, func(r rune) bool { return r < ' ' || r > '~' }) {
		t.Fatalf("the header is %q (%v)", header, err)
	}
	if last := len(sent) - 1; sent[0] != l.list[0] || !strings.HasSuffix(sent[last].Message, fmt.Sprint(": ", count-last)) {
		t.Errorf("the header has %d warnings, from %v to %v", len(sent), sent[0], sent[last])
	}
}
