// Package change creates, edits, resumes and deletes pipelines.
package change
