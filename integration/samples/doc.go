// Package samples holds the Go job samples that the documentation links to. Its tests run them against
// failures and likely edits. A sample that a page shows in full is copied into the file that tests it.
package samples
