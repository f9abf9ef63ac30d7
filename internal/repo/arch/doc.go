// Package arch contains only tests, which enforce the repository's import rules.
package arch
