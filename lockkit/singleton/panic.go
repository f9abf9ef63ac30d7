package singleton

import (
	"fmt"
	"iter"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"github.com/aws/aws-lambda-go/lambda/messages"

	"github.com/solotick/solotick/internal/base/errtext"
)

// panicOrigin is a handler's panic. The invocation's goroutine repeats the panic after the release,
// and that goroutine's stack does not show the cause.
type panicOrigin struct {
	recovered any
	frames    []runtime.Frame
}

// originOf must be called by the deferred function that has recovered the value.
func originOf(recovered any) panicOrigin {
	const maxFrames = 32 // like the Lambda runtime
	return panicOrigin{recovered, slices.Collect(callers(2, maxFrames))}
}

// value returns the value for repeating the panic. If only the Lambda runtime can recover it, that is
// the error that the runtime would have reported for the original panic.
func (p panicOrigin) value() any {
	if _, own := p.recovered.(messages.InvokeResponse_Error); own || !calledByRuntime() {
		return errtext.MaskPanic(p.recovered)
	}
	typ := reflect.TypeOf(p.recovered)
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	report := messages.InvokeResponse_Error{Message: errtext.MaskFetched(fmt.Sprint(p.recovered)), Type: typ.Name(), ShouldExit: true}
	for _, f := range p.frames {
		// The runtime's format has the package's import path in Path, and not in Label.
		packages := strings.Split(f.Function, "/")
		path := strings.Split(f.File, "/")
		_, label, _ := strings.Cut(packages[len(packages)-1], ".")
		report.StackTrace = append(report.StackTrace, &messages.InvokeResponse_Error_StackFrame{
			Path: strings.Join(path[max(len(path)-len(packages)-1, 0):], "/"), Line: int32(f.Line), Label: label, // a line number
		})
	}
	return report
}

// calledByRuntime reports whether there is no application code between the caller and the function in
// which the Lambda runtime recovers panics. Such code could recover the panic and expect its value.
func calledByRuntime() bool {
	const lambda, module, maxFrames = "github.com/aws/aws-lambda-go/lambda.", "github.com/solotick/solotick", 64
	for f := range callers(0, maxFrames) {
		if f.Function == lambda+"callBytesHandlerFunc" {
			return true
		}
		if !slices.ContainsFunc([]string{lambda, module + ".", module + "/", "reflect."}, func(prefix string) bool { return strings.HasPrefix(f.Function, prefix) }) {
			break
		}
	}
	return false
}

// callers returns the frames of the current stack, starting with the caller if skip is 0.
func callers(skip, limit int) iter.Seq[runtime.Frame] {
	counters := make([]uintptr, limit)
	frames := runtime.CallersFrames(counters[:runtime.Callers(skip+2, counters)])
	return func(yield func(runtime.Frame) bool) {
		for {
			if f, more := frames.Next(); !yield(f) || !more {
				return
			}
		}
	}
}
