// Package yamlerror finds the likely cause of a syntax error in a YAML file. The parser often reports
// only a consequence of the mistake, in another line or in none.
package yamlerror
