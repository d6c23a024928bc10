package pipelines

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

var (
	aHash        = strings.Repeat("a1", 32)
	aFile        = `{"file":"dir/f.txt","sha256":"` + aHash + `"}`
	fullSettings = `{"query":` + aFile + `,"functions":{"f":` + aFile + `},"references":{"r":` + aFile + `},"image":"unused",
		"late":"1d","out_of_order":"2s","early":"1m","OnLate":"accept","onOutOfOrder":"drop","onEarly":"clamp","grace":"1h","state_ttl":"2d",
		"format":"csv","delimiter":";","header":false,"columns":["a","b"]}`
)

var badSettings = map[string]string{
	`{"query":"q","delay":"1m","outOfOrder":"0s"}`: "either delay or out_of_order",
	`{"query":"q","repair":"1d"}`:                  "keeps no history",

	`[]`:                                    "must be an object",
	`{}`:                                    "settings.query",
	`{"query":1}`:                           "settings.query: a file must be an object",
	`{"query":{"file":"q.sql"}}`:            "gemello edge deploy",
	`{"query":{"sha256":"../../hub.key"}}`:  "not 64 hexadecimal digits",
	`{"query":"q","functions":{"f":"x"}}`:   `settings.functions: "f": a file must be`,
	`{"query":"q","references":[]}`:         "settings.references",
	`{"query":"q","late":5}`:                "must be a duration",
	`{"query":"q","late":"soon"}`:           `invalid value "soon"`,
	`{"query":"q","onLate":"wait"}`:         "one of adjust",
	`{"query":"q","format":"xml"}`:          "format",
	`{"query":"q","inputs":{"in":"other"}}`: "settings.inputs: unknown setting",
}

func TestSettings(t *testing.T) {
	s, err := parseSettings([]byte(fullSettings))
	if err != nil {
		t.Fatal(err)
	}
	want := pipeline.Definition{
		Late: windows.Day, OutOfOrder: 2 * windows.Second, Early: windows.Minute, OnLate: "accept", OnOutOfOrder: "drop", OnEarly: "clamp", Grace: windows.Hour,
		Format: pipeline.CSV, Delimiter: ";", Header: "false", Columns: pipeline.ColumnsOf("a", "b"), Messages: true, StateTTL: 2 * windows.Day,
	}.EnsureDefaults()
	if s.definition != want || s.query.Name != "f.txt" || s.query.SHA256 != aHash || len(s.hashes()) != 3 {
		t.Errorf("got %+v", s)
	}
	s, err = parseSettings([]byte(`{"query":"q","delay":"1m"}`))
	if err != nil || s.definition.Late != windows.Minute || s.definition.OutOfOrder != windows.Minute {
		t.Errorf("with a delay: %+v, %v", s, err)
	}
	for text, cause := range badSettings {
		if _, err := parseSettings([]byte(text)); manifest.Code(err) != manifest.CodeUnreadable || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %s", text, err, cause)
		}
	}
}

func TestLongModuleNamesHaveDistinctPipelines(t *testing.T) {
	long := strings.Repeat("m", manifest.MaxNameLength-1)
	if a, b := pipelineName(long+"a"), pipelineName(long+"b"); a == b || pipeline.CheckName(a) != nil {
		t.Errorf("got %s and %s", a, b)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add([]byte(fullSettings))
	for text := range badSettings {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := parseSettings(text)
		if err != nil {
			return
		}
		for _, hash := range s.hashes() { // each becomes the name of a file
			if len(hash) != 64 || strings.ContainsAny(hash, `./\`) {
				t.Errorf("accepted the hash %q", hash)
			}
		}
	})
}

func TestAProtoFileOrDecoderIsAFileOfTheDeployment(t *testing.T) {
	for _, members := range []string{`"format":"protobuf","message":"M","proto":`, `"format":"bytes","decoder":`} {
		s, err := parseSettings([]byte(`{"query":"q",` + members + aFile + `}`))
		if err != nil || len(s.hashes()) != 1 {
			t.Errorf("%s: %+v, %v", members, s, err)
		}
	}
}
