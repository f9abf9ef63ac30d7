//go:build linux || darwin

package lambda

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// logPipe carries a process's output and tracks how much has been handled. This lets the
// service deliver an invocation's log lines before its result, even if the process keeps
// writing.
type logPipe struct {
	reader, writer *os.File
	raw            syscall.RawConn

	mu      sync.Mutex
	changed *sync.Cond
	read    int64 // bytes taken out of the pipe
	handled int64 // bytes that the reader has processed
	ended   bool
}

func newLogPipe() (*logPipe, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	raw, err := reader.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, reader.Close(), writer.Close())
	}
	p := &logPipe{reader: reader, writer: writer, raw: raw}
	p.changed = sync.NewCond(&p.mu)
	return p, nil
}

// Read reads the process's output. Each call marks the previously returned bytes as handled.
func (p *logPipe) Read(buffer []byte) (int, error) {
	p.mu.Lock()
	p.handled = p.read
	p.changed.Broadcast()
	p.mu.Unlock()

	var n int
	var err error
	waitErr := p.raw.Read(func(fd uintptr) bool {
		p.mu.Lock() // makes the nonblocking read and the count atomic
		defer p.mu.Unlock()
		for {
			n, err = syscall.Read(int(fd), buffer)
			if err != syscall.EINTR {
				break
			}
		}
		p.read += int64(max(n, 0))
		return err != syscall.EAGAIN
	})

	switch {
	case waitErr == nil && err == nil && n > 0:
		return n, nil
	case waitErr == nil && err == nil:
		waitErr = io.EOF
	case waitErr == nil:
		waitErr = err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = true
	p.changed.Broadcast()
	return 0, waitErr
}

// drain waits until all output written so far has been handled, or the time limit passes.
func (p *logPipe) drain(limit time.Duration) {
	late := false
	timer := time.AfterFunc(limit, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		late = true
		p.changed.Broadcast()
	})
	defer timer.Stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	for target := p.read + p.unread(); !late && !p.ended && p.handled < target; {
		p.changed.Wait()
	}
}

// unread returns the number of bytes buffered in the pipe.
func (p *logPipe) unread() int64 {
	var count int32
	err := p.raw.Control(func(fd uintptr) {
		if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, fd, unreadRequest, uintptr(unsafe.Pointer(&count))); errno != 0 {
			count = 0
		}
	})
	if err != nil {
		return 0
	}
	return int64(count)
}

// closeWriter closes the parent's copy of the pipe's write end, so that the reader gets EOF
// when the function's process exits.
func (p *logPipe) closeWriter() { _ = p.writer.Close() }

// end sets a deadline for reading the remaining output. A descendant outside the process group
// could otherwise keep the pipe open forever.
func (p *logPipe) end(limit time.Duration) {
	_ = p.reader.SetReadDeadline(time.Now().Add(limit))
}

func (p *logPipe) close() { _ = p.reader.Close() }
