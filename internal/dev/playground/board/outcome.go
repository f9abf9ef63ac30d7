package board

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/logline"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// explain says in a sentence why a run had its outcome; "" for an ordinary completed one.
func (b *Board) explain(r *logline.Result) string {
	at := func(t time.Time) string { return clock(ms(t)) }
	became, because := show.Wording{Time: at, Tick: at, Label: b.holderName}.Outcome(r.Result)
	switch {
	case r.Outcome == singleton.Completed && r.Takeover != nil:
		return fmt.Sprintf("It took the lock over from token %d, whose holder had been silent for a whole lease.", r.Takeover.Token)
	case r.Outcome == singleton.Completed:
		return ""
	case because != "":
		return "It " + became + " because " + because + "."
	case r.Outcome == "", r.Error != "" && r.Outcome != singleton.Lost && r.Outcome != singleton.Stopped:
		return r.Error
	default:
		return "It " + became + "."
	}
}

// holderName is the name on the page of a holder, whose label is its log stream.
func (b *Board) holderName(label string) string {
	if p := b.findProcess(func(p *process) bool { return p.logStream == label }); p != nil {
		return "Process " + p.Number
	}
	return "another holder"
}

// Outcomes of runs that logged no result.
const (
	Killed     = "killed"
	TimedOut   = "timed out"   // killed by Lambda
	Exited     = "exited"      // by itself, without an answer
	NotStarted = "not started" // before it asked for the tick
	Returned   = "returned"    // without an error: its program may not use solotick
)

// Look is how the page shows an outcome. It knows none by itself.
type Look struct {
	Kind string `json:"kind"` // "done", "failed" or "other", such as skipped; "": the run has not ended
	Sign string `json:"sign"` // for those who see no colour
	Text string `json:"text"` // in a word or two
}

func lookOf(outcome string) Look {
	text := strings.ReplaceAll(outcome, "_", " ")
	switch o := singleton.Outcome(outcome); {
	case o == singleton.Completed, outcome == Returned:
		return Look{"done", "✓", "done"}
	case o.Err(), outcome == Killed, outcome == TimedOut, outcome == Exited, outcome == NotStarted:
		return Look{"failed", "✕", text}
	case o == singleton.Skipped, o == singleton.Queued:
		return Look{"other", "→", text}
	case o == singleton.Duplicate, o == singleton.Superseded:
		return Look{"other", "=", text}
	case o == singleton.Paused:
		return Look{"other", "Ⅱ", text}
	default:
		return Look{"other", "!", text}
	}
}

// setOutcome notes how the run has ended.
func setOutcome(r *Run, outcome, why string) {
	r.Outcome, r.Why, r.Look = outcome, why, lookOf(outcome)
}

// Done reports whether the run has done its work.
func (r Run) Done() bool { return lookOf(r.Outcome).Kind == "done" }

// outcomeOf is the outcome of a run that logged no result, by what Lambda says of it.
func (r Run) outcomeOf(result *lambda.Result) (outcome, why string) {
	if r.Invoked == 0 {
		why := messageOf(result)
		log := strings.TrimSpace(string(result.Log))
		last := log[strings.LastIndex(log, "\n")+1:]
		switch {
		case result.FunctionError != lambda.ErrorExit && result.FunctionError != lambda.ErrorTimeout, strings.Contains(last, why):
			// it told Lambda why, or there was no process, or it said the same
			return NotStarted, why
		case last == "":
			return NotStarted, why + ", and it said nothing"
		}
		return NotStarted, why + ", and it said at last: " + last
	}
	held := ""
	if r.Acquired != 0 {
		held = " The lock stays held until its lease is over; then the next run takes over."
	}
	switch result.FunctionError {
	case "":
		return Returned, ""
	case lambda.ErrorExit:
		if strings.Contains(result.ErrorMessage, "Runtime exited") && !strings.Contains(result.ErrorMessage, "signal: ") {
			return Exited, "Its process ended without an answer." + held
		}
		return Killed, "Its process was killed." + held
	case lambda.ErrorTimeout:
		return TimedOut, "Lambda killed it when the function's time was over." + held
	default:
		return string(singleton.Failed), result.ErrorMessage
	}
}

// NumberOf is the end of an environment's id, which tells the processes of a job apart.
func NumberOf(id string) string { return id[strings.LastIndex(id, "-")+1:] }

// clock is a time of day as the functions log it.
func clock(at int64) string { return time.UnixMilli(at).UTC().Format(time.TimeOnly) + " UTC" }

// dueTime is the tick of a run with its date, in the zone of its job.
func (b *Board) dueTime(r *Run) string {
	zone := time.UTC
	if j := b.job(r.Job); j != nil {
		if known, err := time.LoadLocation(j.TimeZone); err == nil {
			zone = known
		}
	}
	return show.Moment(time.UnixMilli(r.Tick), zone)
}

// Failure is the error with which a run ended.
type Failure struct {
	Type    string `json:"type"`
	Message string `json:"message"`
	Stack   string `json:"stack"` // "": unknown
}

// maxStack is how many bytes of a stack are kept.
const maxStack = 32 << 10

// plainTypes are Go's error types that only have a text, and are not worth showing.
var plainTypes = []string{"errorString", "wrapError", "wrapErrors", "joinError", "plainError", "boundsError"}

// failureOf is the error of a run, from the result that it logged (nil: none) and from what
// Lambda reports; nil: it had none.
func failureOf(logged *logline.Result, reported *lambda.Result) *Failure {
	f := Failure{}
	if logged != nil {
		f.Message, f.Stack = logged.Error, trimPanic(logged.Stack)
	}
	if reported != nil && reported.FunctionError != "" {
		var report struct {
			Stack []json.RawMessage `json:"stackTrace"` // of Go, Python, Java, Ruby and .NET
			Trace []string          `json:"trace"`      // of Node
		}
		_ = json.Unmarshal(reported.Payload, &report) // what is no report has no stack
		f.Message = cmp.Or(f.Message, messageOf(reported))
		if !slices.Contains(plainTypes, reported.FunctionError) {
			f.Type = reported.FunctionError
		}
		f.Stack = cmp.Or(f.Stack, formatStack(report.Stack), strings.Join(report.Trace, "\n"))
	}
	if f == (Failure{}) {
		return nil
	}
	f.Stack = strings.ToValidUTF8(f.Stack[:min(len(f.Stack), maxStack)], "")
	return &f
}

// formatStack formats the frames that a runtime reports: Go's are objects, the others texts.
func formatStack(frames []json.RawMessage) string {
	var b strings.Builder
	for _, raw := range frames {
		var text string
		var frame struct {
			Path, Label string
			Line        int
		}
		switch {
		case json.Unmarshal(raw, &text) == nil:
			b.WriteString(strings.TrimRight(text, "\n") + "\n")
		case json.Unmarshal(raw, &frame) == nil:
			fmt.Fprintf(&b, "%s\n\t%s:%d\n", frame.Label, frame.Path, frame.Line)
		default:
			b.Write(append(raw, '\n'))
		}
	}
	return strings.TrimSpace(b.String())
}

// trimPanic leaves out the frames above a panic, which are about how it was recovered.
func trimPanic(stack string) string {
	_, after, found := strings.Cut(stack, "\npanic(")
	if !found {
		return stack
	}
	if lines := strings.SplitN(after, "\n", 3); len(lines) == 3 { // panic's arguments, its file, and the rest
		return lines[2]
	}
	return stack
}

// messageOf is the message of a result, without the id of the request before it.
func messageOf(r *lambda.Result) string {
	if _, plain, is := strings.Cut(r.ErrorMessage, " Error: "); is && strings.HasPrefix(r.ErrorMessage, "RequestId: ") {
		return plain
	}
	return r.ErrorMessage
}
