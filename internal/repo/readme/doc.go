// Package readme tests the documentation. It compiles the Go examples and checks links, test
// names and environment variables.
package readme
