package sql

import "testing"

func TestPowerKeepsTheType(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"POWER(i, 2)", "49"}, {"POWER(i, 2) / 2", "24"}, {"POWER(3, 39)", "4052555153018976267"}, {"POWER(-2, 63)", "-9223372036854775808"},
		{"GetType(POWER(2, 62))", `"bigint"`}, {"GetType(POWER(2, 63))", `"float"`}, {"GetType(POWER(2.0, 3))", `"float"`},
		{"POWER(0, 0)", "1"}, {"POWER(0, 9223372036854775807)", "0"}, {"POWER(-1, 9223372036854775807)", "-1"}, {"POWER(1, 9223372036854775807)", "1"},
		{"POWER(2, -1)", "0.5"}, {"POWER(9, 0.5)", "3"}, {"POWER(0, -1)", "null"}, {"POWER(s, 2)", "!expected a number, but the value has the type nvarchar(max) null"},
	})
}
