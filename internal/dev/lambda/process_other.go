//go:build !linux && !darwin

package lambda

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"
)

// supported returns an error, because the emulator needs process groups and Unix signals. The
// stubs below let the package compile.
func supported() error {
	return fmt.Errorf("the Lambda emulator supports linux and darwin, not %s: %w", runtime.GOOS, errors.ErrUnsupported)
}

type process struct{ pid int }

func startProcess(forker, Function, []string, *os.File) (*process, error) {
	return nil, supported()
}

func (p *process) stop() error   { return supported() }
func (p *process) resume() error { return supported() }
func (p *process) kill()         {}
func (p *process) wait() string  { return "" }

func (p *process) debugged() (attached, paused bool) { return false, false }

func killStrays(string) {}

type logPipe struct{ writer *os.File }

func newLogPipe() (*logPipe, error)         { return nil, supported() }
func (p *logPipe) Read([]byte) (int, error) { return 0, io.EOF }
func (p *logPipe) drain(time.Duration)      {}
func (p *logPipe) closeWriter()             {}
func (p *logPipe) end(time.Duration)        {}
func (p *logPipe) close()                   {}
