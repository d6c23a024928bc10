// Package dashfile reads and writes a dashboard as a YAML file. Reading a written file gives the same
// dashboard, and an error in a file names its line and its panel.
package dashfile
