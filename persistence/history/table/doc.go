// Package table reads a topic as a table, from the log and the history alike. [Open] gives the newest
// version of each row of a window, and selects those rows by their window's time, whenever they arrived.
// Other records go by their arrival time, and a topic that has only such records costs nothing extra.
package table
