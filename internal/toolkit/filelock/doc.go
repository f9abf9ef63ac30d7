// Package filelock locks files between local processes.
package filelock
