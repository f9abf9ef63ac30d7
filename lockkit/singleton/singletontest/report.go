package singletontest

import (
	"fmt"
	"slices"
	"strings"
)

// Report lists the cases that CrashEverywhere ran.
type Report struct {
	Job      string
	Requests []Request // the requests sent without faults
	Points   []Point   // one per injected fault, in execution order
	// WithoutTick is the case in which a run without a tick follows a completed tick.
	WithoutTick Point
}

// withoutTick is the description that Report.WithoutTick has in its Disturbance field.
const withoutTick = "a run without a tick, after one that is done"

// Point is the result of injecting one fault at one request.
type Point struct {
	Number      int // position of the request, starting at 1
	Request     Request
	Disturbance string
	Story       []string // the result of each delivery, in order of completion
	Err         error    // nil if the case passed

	kind disturbance
}

// Failures returns the failed points, including WithoutTick if it failed.
func (r Report) Failures() []Point {
	var failed []Point
	if r.WithoutTick.Err != nil {
		failed = append(failed, r.WithoutTick)
	}
	for _, p := range r.Points {
		if p.Err != nil {
			failed = append(failed, p)
		}
	}
	return failed
}

// String returns a table with the number of tested and passed points for each kind of fault.
func (r Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d requests without faults:", r.Job, len(r.Requests))
	for i, q := range r.Requests {
		fmt.Fprintf(&b, " %d %s", i+1, q)
		if i < len(r.Requests)-1 {
			b.WriteByte(',')
		}
	}

	fmt.Fprintf(&b, "\n%-62s %6s %6s\n", "at each request", "points", "passed")
	points, passed := 0, 0
	line := func(name string, points, passed int) { fmt.Fprintf(&b, "%-62s %6d %6d\n", name, points, passed) }

	for _, d := range disturbances() {
		total, ok := 0, 0
		for _, p := range r.Points {
			if p.kind != d {
				continue
			}
			total++
			if p.Err == nil {
				ok++
			}
		}
		line(d.name, total, ok)
		points += total
		passed += ok
	}

	if r.WithoutTick.Disturbance != "" { // -run can omit the case
		ok := 0
		if r.WithoutTick.Err == nil {
			ok = 1
		}
		line(withoutTick, 1, ok)
		points++
		passed += ok
	}

	line("all", points, passed)
	return b.String()
}

// storyEnds is the number of deliveries that Point.String prints from each end of a long Story.
const storyEnds = 20

// String describes the fault and lists the result of each delivery. It omits the middle of a long list.
func (p Point) String() string {
	var b strings.Builder
	if p.Number == 0 {
		b.WriteString(p.Disturbance)
	} else {
		fmt.Fprintf(&b, "request %d, %s: %s", p.Number, p.Request, p.Disturbance)
	}
	if p.Err == nil {
		b.WriteString(": passed")
	} else {
		fmt.Fprintf(&b, ": %s", strings.ReplaceAll(p.Err.Error(), "\n", "; "))
	}

	story := p.Story
	if omitted := len(story) - 2*storyEnds; omitted > 1 {
		note := fmt.Sprintf("(%d more deliveries)", omitted)
		story = slices.Concat(story[:storyEnds], []string{note}, story[storyEnds+omitted:])
	}
	for _, log := range story {
		b.WriteString("\n\t" + log)
	}
	return b.String()
}
