package runapi

import (
	"net"
	"net/http"
	"sync"
)

// connectionLimit is a listener that limits the number of open connections. Unlike
// netutil.LimitListener, it reports how full it is. The server uses that to close connections
// that would otherwise stay idle and block new clients.
type connectionLimit struct {
	net.Listener
	open   chan struct{} // one element for each connection
	closed chan struct{}
	once   sync.Once
}

func newConnectionLimit(l net.Listener, limit int) *connectionLimit {
	return &connectionLimit{Listener: l, open: make(chan struct{}, limit), closed: make(chan struct{})}
}

// Accept waits until the number of connections is below the limit.
func (l *connectionLimit) Accept() (net.Conn, error) {
	select {
	case l.open <- struct{}{}:
	case <-l.closed:
		return nil, net.ErrClosed
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		<-l.open
	}
	return conn, err
}

// Close also unblocks Accept.
func (l *connectionLimit) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// track is the server's ConnState hook.
func (l *connectionLimit) track(_ net.Conn, state http.ConnState) {
	if state == http.StateClosed {
		<-l.open
	}
}

// crowded reports whether so many connections are open that the server should close each one
// after responding.
func (l *connectionLimit) crowded() bool { return l != nil && len(l.open) > cap(l.open)/2 }
