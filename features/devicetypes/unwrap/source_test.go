package unwrap

import "testing"

func TestTheSourceShowsWhetherADecoderParsesJSON(t *testing.T) {
	t.Parallel()
	const text = "const text = String.fromCharCode(...input.bytes); "
	for _, c := range []struct {
		code         string
		parses, sure bool
	}{
		{"return bytes[0] << 8", false, true},
		{text + "// JSON.parse(text).frm_payload", false, true},
		{text + "/* don't\n JSON.parse(text) */", false, true},
		{text + `JSON.parse(JSON.stringify(x)); JSON.parse('{"a":1}')`, false, true},
		{"JSON.parse(table)", false, true},
		{text + "if (input.fPort === 9) return JSON.parse(text)", false, false},
		{text + "return {data: JSON.parse(text)}", true, false},
		{text + "url = 'http://a'; JSON.parse(text).uplink_message", true, true},
		{text + "bytes = atob(JSON.parse(text).data); bytes[1] << 8", true, true},
		{text + "const {data} = JSON.parse(text); Buffer.from(data, 'base64').readInt16BE(0)", true, true},
		{text + `/"frm_payload":"(.*?)"/.exec(text)`, true, true},
	} {
		if parses, sure := ParsesJSON(c.code); parses != c.parses || sure != c.sure {
			t.Errorf("%s: parses %t, sure %t", c.code, parses, sure)
		}
	}
}
