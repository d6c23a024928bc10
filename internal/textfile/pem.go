package textfile

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// Block is one block of a PEM file with the line that it begins in.
type Block struct {
	pem.Block
	Line int
}

// Blocks reads all blocks of a PEM file. What stands between them is skipped, in any
// encoding, as tools write there whose certificate follows. But where a block begins or
// ends there must be one, or the error names the line: a reader that goes on to the next
// would leave out a certificate without a word.
func Blocks(b []byte) ([]Block, error) {
	text, err := toUTF8(b)
	if err != nil {
		return nil, err
	}
	var blocks []Block
	var kind string // of the block that is open
	var body strings.Builder
	begun := 0
	for i, line := range strings.Split(string(separate(lineFeeds(text))), "\n") {
		line = strings.TrimFunc(line, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
		word, named := boundary(line)
		switch {
		case word == "BEGIN" && kind != "":
			return nil, fmt.Errorf("line %d: the %s that starts here has no END line; copy the PEM block again", begun, kind)
		case word == "BEGIN":
			kind, begun = named, i+1
			body.Reset()
		case word == "END" && kind != named:
			return nil, fmt.Errorf("line %d: the %s that ends here has no BEGIN line; copy the PEM block again", i+1, named)
		case word == "END":
			block, _ := pem.Decode([]byte("-----BEGIN " + kind + "-----\n" + body.String() + "-----END " + kind + "-----\n"))
			if block == nil {
				return nil, fmt.Errorf("line %d: the %s that starts here is damaged; copy the PEM block again", begun, kind)
			}
			blocks = append(blocks, Block{Block: *block, Line: begun})
			kind = ""
		case kind != "":
			body.WriteString(line)
			body.WriteByte('\n')
		}
	}
	if kind != "" {
		return nil, fmt.Errorf("line %d: the %s that starts here has no END line; copy the PEM block again", begun, kind)
	}
	if len(blocks) == 0 && len(b) > 1 && b[0] == 0x30 && b[1] >= 0x80 { // a sequence of ASN.1
		return nil, errors.New("the file is binary, not PEM; convert it with: openssl x509 -inform der -in FILE -out FILE.pem, or for a .pfx file with: openssl pkcs12 -nodes")
	}
	return blocks, nil
}

// separate puts line breaks where files were put together without one, and where a file
// was made of a variable that spells them as \n.
func separate(text []byte) []byte {
	if bytes.Contains(text, []byte(`-----\n`)) {
		text = bytes.ReplaceAll(text, []byte(`\n`), []byte("\n"))
	}
	return bytes.ReplaceAll(text, []byte("----------BEGIN "), []byte("-----\n-----BEGIN "))
}

// boundary reads a line such as -----BEGIN CERTIFICATE-----. One whose dashes an editor
// has made fewer, more or longer is one, too: somebody meant a block.
func boundary(line string) (word, kind string) {
	inner := strings.TrimFunc(line, func(r rune) bool { return unicode.Is(unicode.Pd, r) })
	if len(inner) == len(line) {
		return "", ""
	}
	exact := "-----"+inner+"-----" == line
	word, kind, _ = strings.Cut(strings.TrimSpace(inner), " ")
	if word != "BEGIN" && word != "END" || !exact && !strings.HasSuffix(kind, "CERTIFICATE") && !strings.HasSuffix(kind, "PRIVATE KEY") {
		return "", ""
	}
	return word, kind
}
