// Package sheet reads a CSV file of devices, as spreadsheets save it. [Read] turns each row into patches of
// an identity and a twin.
package sheet
