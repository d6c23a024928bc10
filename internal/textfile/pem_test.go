package textfile

import (
	"bytes"
	"encoding/binary"
	"encoding/pem"
	"strings"
	"testing"
)

// block is a PEM block whose bytes are the text.
func block(kind, text string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte(text)}))
}

func TestEveryBlockIsReadHoweverTheFileWasSaved(t *testing.T) {
	one, two := block("CERTIFICATE", "one"), block("CERTIFICATE", "two")
	plain := one + two
	for name, text := range map[string]string{
		"plain":                       plain,
		"mark":                        mark + plain,
		"marks of two files":          mark + one + mark + two,
		"Windows":                     mark + strings.ReplaceAll(plain, "\n", "\r\n"),
		"UTF-16":                      string(utf16Text(plain, binary.LittleEndian, true)),
		"text between, in Latin-1":    "subject=CN = B\xfcro\n" + one + "\n# zwei: B\xfcro\n\n" + two + "end\n",
		"indented":                    "    " + strings.ReplaceAll(plain, "\n", "\n    "),
		"blanks at the ends of lines": strings.ReplaceAll(plain, "\n", " \t\n"),
		"put together without a line": strings.TrimSuffix(one, "\n") + two,
		"a variable's line breaks":    strings.ReplaceAll(plain, "\n", `\n`),
	} {
		blocks, err := Blocks([]byte(text))
		if err != nil || len(blocks) != 2 || string(blocks[0].Bytes) != "one" || string(blocks[1].Bytes) != "two" {
			t.Errorf("%s: %d blocks, %v", name, len(blocks), err)
		}
	}
}

func TestABlockThatIsLostRefusesTheFile(t *testing.T) {
	one, two := block("CERTIFICATE", "one"), block("CERTIFICATE", "two")
	for name, tc := range map[string]struct{ text, want string }{
		"a damaged letter":   {strings.Replace(one, "b25", "!25", 1) + two, "line 1: the CERTIFICATE that starts here is damaged"},
		"no end":             {"\n" + strings.Split(one, "-----END")[0] + two, "line 2: the CERTIFICATE that starts here has no END line"},
		"cut short":          {one + two[:40], "line 4: the CERTIFICATE that starts here has no END line"},
		"no beginning":       {one[28:] + two, "line 2: the CERTIFICATE that ends here has no BEGIN line"},
		"a dash too few":     {one[1:] + two, ""},
		"dashes of a writer": {strings.ReplaceAll(one, "-----", "–––") + two, ""},
		"binary":             {"\x30\x82\x01\x0a\x02\x82", "openssl x509 -inform der"},
	} {
		blocks, err := Blocks([]byte(tc.text))
		if tc.want == "" && len(blocks) != 2 || tc.want != "" && (err == nil || !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%s: %d blocks, %v", name, len(blocks), err)
		}
	}
	if blocks, err := Blocks(nil); err != nil || blocks != nil {
		t.Errorf("an empty file: %v, %v", blocks, err)
	}
}

// FuzzBlocks checks that no block is lost that encoding/pem finds.
func FuzzBlocks(f *testing.F) {
	f.Add([]byte(block("CERTIFICATE", "one") + "x\n" + block("EC PRIVATE KEY", "two")))
	f.Add([]byte("-----BEGIN A-----\nProc-Type: 4,ENCRYPTED\n\nb25l\n-----END A-----"))
	f.Fuzz(func(t *testing.T, in []byte) {
		blocks, err := Blocks(in)
		if err != nil {
			return
		}
		for rest := in; ; {
			var known *pem.Block
			if known, rest = pem.Decode(rest); known == nil {
				return
			}
			found := false
			for i := range blocks {
				found = found || blocks[i].Type == known.Type && bytes.Equal(blocks[i].Bytes, known.Bytes)
			}
			if !found {
				t.Fatalf("%q: the block %q is lost", in, known.Type)
			}
		}
	})
}
