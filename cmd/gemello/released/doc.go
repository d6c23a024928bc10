// Package released has only tests. They open the data directories and backups that released versions
// have written; see ../testdata/released/README.md.
package released
