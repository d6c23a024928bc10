// Package corrections voids and corrects stored readings (docs/internals/corrections.md).
//
// A [Correction] names the readings that it has chosen by their places in the log. The readings of a row are a pure
// function of the driver's readings and the corrections of its device: see [List.Apply]. A corrected row carries
// the driver's readings along, so the function can be applied again after an undo or a reread.
//
// A [Chooser] makes a correction of a request, a [Store] keeps the corrections in the hub's settings, and a [Change]
// says what still has to follow one of them, or any other change of the past.
// Package amend does that work.
package corrections
