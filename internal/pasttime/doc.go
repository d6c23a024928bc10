// Package pasttime parses the values of all flags and settings that name a time in the past, so that
// each of them accepts the same forms. The console's counterpart is pastTime in base/format.js.
package pasttime
