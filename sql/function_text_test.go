package sql

import "testing"

func TestBlanksInTextFunctions(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"LEN('a b  ')", "3"}, {"LEN('  ')", "0"}, {"LEN('  a')", "3"},
		{"TRIM(CONCAT(NCHAR(9), ' a ', NCHAR(160), NCHAR(10)))", `"a"`},
		{"LTRIM(CONCAT(NCHAR(9), ' a '))", `"a "`}, {"RTRIM(CONCAT(' a ', NCHAR(13)))", `" a"`},
	})
}

func TestReplicatePads(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"CONCAT(REPLICATE('0', 4 - LEN(i)), i)", `"0007"`},
		{"CONCAT(REPLICATE('0', 4 - LEN(big)), big)", `"9223372036854775807"`},
		{"REPLICATE('0', -1)", "null"}, {"REPLICATE('', 9)", `""`},
	})
}
