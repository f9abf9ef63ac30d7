// Package local recognizes local endpoints and locks files between local processes.
package local

import "net"

// NotEmulated is the error code that the local server returns for an AWS service that it
// does not emulate.
const NotEmulated = "NotPlayedHere"

// IsLoopback reports whether host, given without a port, is a loopback address.
func IsLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
